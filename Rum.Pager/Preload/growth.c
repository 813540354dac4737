#define _GNU_SOURCE
#include "growth.h"

#include <fcntl.h>

#include "connection.h"
#include "kernel.h"
#include "lock.h"
#include "mover.h"
#include "report.h"
#include "sandbox.h"
#include "settings.h"

enum { EXIT_NO_SILO = 3, STATM_DATA = 5, SLACK_MIN = 256 << 10 };

/* Bytes that may be mapped before the next look. Unmapping does not add to it, so the look may find nothing new. */
static _Atomic int64_t slack = INT64_MAX;

/* 0 until this library is initialized. Other libraries may map memory before that. */
static uint64_t allowance;
static int given_up;

int growth_is_watched(void)
{
    struct control *control = mover_control();
    return control != NULL && control->watched;
}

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

/* Private writable bytes, as the kernel counts them. Without /proc, all that was ever mapped. */
static uint64_t mapped_bytes(void)
{
    char text[128] = {0};
    long file = KERNEL(open, "/proc/thread-self/statm", O_RDONLY | O_CLOEXEC);
    if (file < 0) return allowance - (uint64_t)slack;
    KERNEL(read, file, text, sizeof text - 1);
    KERNEL(close, file);
    uint64_t pages = 0;
    for (int at = 0, field = 0; text[at] != 0 && field <= STATM_DATA; at++) {
        if (text[at] == ' ') field++;
        else if (field == STATM_DATA) pages = pages * 10 + (uint64_t)(text[at] - '0');
    }
    return pages * PAGE;
}

static void ask_to_grow(uint64_t mapped)
{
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

static void look(int joins)
{
    uint64_t signals = lock_take(), mapped = mapped_bytes();
    if (!given_up && !growth_is_watched() && (joins || mapped > allowance)) ask_to_grow(mapped);
    if (given_up || growth_is_watched()) slack = INT64_MAX;
    else slack = allowance > mapped + SLACK_MIN ? (int64_t)(allowance - mapped) : SLACK_MIN;
    lock_release(signals);
}

void growth_add(size_t bytes)
{
    if (atomic_fetch_sub(&slack, (int64_t)bytes) < (int64_t)bytes) look(0);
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

void growth_begin(void)
{
    allowance = settings.small;
    slack = (int64_t)allowance;
    int is_first = settings.first == KERNEL(getpid, 0);
    /* For its heap until it joins. Later it may have confined itself, and a system call could kill it. */
    int lacks_room = !is_first && !growth_add_local(allowance / 2);
    look(lacks_room || (is_first && (settings.requires || settings.statistics)));
}
