#define _GNU_SOURCE
#include "eviction.h"

#include <string.h>

#include "copying.h"
#include "lock.h"
#include "own_calls.h"
#include "program_code.h"
#include "turns.h"
#include "witness.h"

static void end_pending(struct control *control, uint8_t outcome)
{
    for (uint32_t page = 0; page < BATCH_PAGES; page++)
        if (control->outcomes[page] == PAGE_PENDING) control->outcomes[page] = outcome;
}

static int has_pending(const struct control *control)
{
    return memchr(control->outcomes, PAGE_PENDING, control->batch_pages) != NULL;
}

void eviction_guard_forks(void)
{
    witness_arm();
    program_code_withhold();
}

/* Keeps the pending pages if the kernel may still write to them. Returns 0 if the pager is gone. */
static int check_for_io(const struct batch_tools *tools, int pager)
{
    struct control *control = tools->control;
    if (!tools->moves || control->checks_moves) own_calls_search(control, tools->memory);
    copying_protect(tools);
    control->batch = BATCH_PROTECTED;
    turns_report(pager, control);
    while (control->batch == BATCH_PROTECTED)
        if (!turns_await(pager, &control->batch, BATCH_PROTECTED, SECOND_MS)) return 0;
    if (control->batch != BATCH_UNPINNED) end_pending(control, PAGE_KEPT);
    else if (has_pending(control)) eviction_guard_forks();
    control->checks_moves = 0;
    return 1;
}

int eviction_run(const struct batch_tools *tools, int pager)
{
    struct control *control = tools->control;
    memset(control->unmarked, 0, sizeof control->unmarked);
    for (uint32_t page = 0; page < control->batch_pages; page++)
        control->outcomes[page] = control->addresses[page] == tools->kept ? PAGE_KEPT : PAGE_PENDING;
    if (control->checks_moves && !check_for_io(tools, pager)) return 0;
    if (tools->moves && has_pending(control)) eviction_guard_forks();
    if (tools->moves && !batch_move(tools)) end_pending(control, PAGE_BUSY);
    if (tools->memory < 0) end_pending(control, PAGE_KEPT);
    if (has_pending(control) && lock_try()) {
        if (!check_for_io(tools, pager)) return 0;
        copying_take(tools);
        lock_end_try();
    }
    end_pending(control, PAGE_BUSY);
    control->batch = BATCH_MOVED;
    turns_report(pager, control);
    return 1;
}
