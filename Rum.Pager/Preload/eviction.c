#define _GNU_SOURCE
#include "eviction.h"

#include <string.h>

#include "copying.h"
#include "lock.h"
#include "turns.h"

static void end_pending(struct control *control, uint8_t outcome)
{
    for (uint32_t page = 0; page < BATCH_PAGES; page++)
        if (control->outcomes[page] == PAGE_PENDING) control->outcomes[page] = outcome;
}

/* Keeps the pending pages if the kernel may still write to them. Returns 0 if the pager is gone. */
static int check_for_io(const struct batch_tools *tools, int pager)
{
    struct control *control = tools->control;
    copying_protect(tools);
    control->batch = BATCH_PROTECTED;
    turns_report(pager, control);
    while (control->batch == BATCH_PROTECTED)
        if (!turns_await(pager, &control->batch, BATCH_PROTECTED, SECOND_MS)) return 0;
    if (control->batch != BATCH_UNPINNED) end_pending(control, PAGE_KEPT);
    control->checks_moves = 0;
    return 1;
}

int eviction_run(const struct batch_tools *tools, int pager)
{
    struct control *control = tools->control;
    for (uint32_t page = 0; page < control->batch_pages; page++)
        control->outcomes[page] = control->addresses[page] == tools->kept ? PAGE_KEPT : PAGE_PENDING;
    if (control->checks_moves && !check_for_io(tools, pager)) return 0;
    if (tools->moves && !batch_move(tools)) end_pending(control, PAGE_BUSY);
    if (tools->memory < 0) end_pending(control, PAGE_KEPT);
    if (memchr(control->outcomes, PAGE_PENDING, control->batch_pages) != NULL && lock_try()) {
        if (!check_for_io(tools, pager)) return 0;
        copying_take(tools);
        lock_end_try();
    }
    end_pending(control, PAGE_BUSY);
    control->batch = BATCH_MOVED;
    turns_report(pager, control);
    return 1;
}
