#define _GNU_SOURCE
#include "growth.h"

#include "connection.h"
#include "kernel.h"
#include "lock.h"
#include "mover.h"
#include "report.h"
#include "sandbox.h"
#include "settings.h"
#include "text.h"
#include "ticket.h"

enum { EXIT_NO_SILO = 3, STATM_DATA = 5, SLACK_MIN = 256 << 10 };

/* A process needs no ticket for so many bytes. */
enum { TINY = 2 << 20 };

/* The smallest Go program maps 40 MiB, and would spend most of its time starting a pager. */
enum { UNITS_OF_GO = 8 };

/* Bytes that may be mapped before the next look. Unmapping does not add to it, so the look may find nothing new. */
static _Atomic int64_t slack = INT64_MAX;

/* 0 until this library is initialized. Other libraries may map memory before that. */
static uint64_t allowance;
static long ticket;
static int given_up;

int growth_has_given_up(void) { return given_up; }

int growth_is_watched(void)
{
    struct control *control = mover_control();
    return control != NULL && control->watched;
}

void growth_stay_local(void) { given_up = 1; }

void growth_give_up(const char *why)
{
    given_up = 1;
    why = sandbox_explain(why);
    if (!settings.requires) {
        report_own("the program falls back to local memory: ", why);
        return;
    }
    report_own("exiting because remote memory is unavailable: ", why);
    KERNEL(exit_group, EXIT_NO_SILO);
}

void growth_exempt(const char *why)
{
    if (settings.requires && settings.first == KERNEL(getpid, 0)) report_and_exit(settings.name, sandbox_explain(why));
    settings.requires = 0;
    growth_give_up(why);
}

/* Private writable bytes, as the kernel counts them. Without /proc, all that was ever mapped. */
static uint64_t mapped_bytes(void)
{
    char line[128];
    const char *text = text_read("/proc/thread-self/statm", line, sizeof line);
    if (*text == 0) return allowance - (uint64_t)slack;
    for (int field = 0; field < STATM_DATA; field++, text++) text_take_number(&text);
    return text_take_number(&text) * PAGE;
}

static void hold_ticket(long next)
{
    ticket_return(ticket);
    ticket_keep(ticket = next);
}

static int may_stay_small(uint64_t mapped)
{
    uint64_t units = mapped > settings.small && settings.redirects && !settings.evicts_early ? UNITS_OF_GO : 1;
    if (mapped > units * settings.small || mover_control() != NULL) return 0;
    hold_ticket(TICKET_NONE);
    hold_ticket(ticket_take(units));
    if (ticket != TICKET_NONE) allowance = units * settings.small;
    return ticket != TICKET_NONE;
}

static void ask_to_grow(uint64_t mapped)
{
    hold_ticket(TICKET_NONE);
    const char *why = mover_control() == NULL ? mover_start(-1, 0) : NULL;
    struct control *control = mover_control();
    if (control == NULL) {
        growth_give_up(why != NULL ? why : "its pager exited");
        return;
    }
    control->bytes = mapped;
    mover_request(REQUEST_GROW);
    allowance = control->bytes;
}

static void look_locked(int joins)
{
    uint64_t mapped = mapped_bytes();
    if (!given_up && !growth_is_watched() && (joins || (mapped > allowance && !may_stay_small(mapped)))) {
        int lacks_ticket = !joins && mapped <= settings.small && mover_control() == NULL;
        ask_to_grow(mapped);
        /* Those that hold the tickets may not have touched their memory yet, and nothing holds them back. */
        if (lacks_ticket) growth_add_local(ticket_bytes());
    }
    if (given_up || growth_is_watched()) slack = INT64_MAX;
    else slack = allowance > mapped + SLACK_MIN ? (int64_t)(allowance - mapped) : SLACK_MIN;
}

static void look(int joins)
{
    uint64_t signals = lock_take();
    look_locked(joins);
    lock_release(signals);
}

void growth_add(size_t bytes)
{
    if (atomic_fetch_sub(&slack, (int64_t)bytes) >= (int64_t)bytes) return;
    /* Its own filter could kill a small process for a look. */
    if (sandbox_has_filter() && allowance == TINY && allowance - (uint64_t)slack <= settings.small) return;
    look(0);
}

int growth_add_local(size_t bytes)
{
    struct reply reply;
    return allowance == 0 || given_up || !connection_ask(MESSAGE_ROOM, bytes, &reply) || !reply.refused;
}

void growth_join(void)
{
    if (allowance != 0) look(mover_control() == NULL);
}

int growth_leave(const char *why)
{
    uint64_t signals = lock_take();
    int leaves = mover_stop();
    if (leaves && !given_up) growth_exempt(why);
    lock_release(signals);
    return leaves;
}

long growth_before_fork(void)
{
    if (ticket == TICKET_NONE) return TICKET_NONE;
    long next = ticket_take(allowance / settings.small);
    if (next == TICKET_NONE) look_locked(1);
    return next;
}

void growth_begin_child(long own_ticket) { ticket_keep(ticket = own_ticket); }

void growth_begin(void)
{
    allowance = settings.small < TINY ? settings.small : TINY;
    slack = (int64_t)allowance;
    int is_first = settings.first == KERNEL(getpid, 0);
    /* For its heap until it joins. Later it may have confined itself, and a system call could kill it. */
    int lacks_room = !is_first && !growth_add_local(settings.small / 2);
    look(lacks_room || (is_first && (settings.requires || settings.summarizes)));
}
