#define _GNU_SOURCE
#include "batch.h"

#include <string.h>
#include <sys/mman.h>

#include "faults.h"
#include "gate.h"
#include "kernel.h"
#include "movable.h"

enum { STAGING_BYTES = BATCH_PAGES * PAGE };

uint32_t batch_run_at(const struct control *control, uint32_t first)
{
    uint32_t end = first + 1;
    while (end < control->batch_pages && control->addresses[end] == control->addresses[end - 1] + PAGE
           && control->outcomes[end] == control->outcomes[first])
        end++;
    return end - first;
}

/* Returns 0 if a part of the run is no longer in a registered mapping. */
static int try_mark(const struct batch_tools *tools, uint32_t first, uint32_t count)
{
    long result = faults_protect(tools->faults, tools->control->addresses[first], (uint64_t)count * PAGE, 1);
    memset(&tools->control->unmarked[first], result != 0 && result != -ENOENT, count);
    return result != -ENOENT;
}

void batch_mark(const struct batch_tools *tools, uint32_t first, uint32_t count)
{
    if (!tools->control->marks || try_mark(tools, first, count)) return;
    for (uint32_t page = first; page < first + count; page++) try_mark(tools, page, 1);
}

static char *place_of(const struct batch_tools *tools, uint32_t page) { return tools->staging + (size_t)page * PAGE; }

/* Empties the staging area, which mlockall fills too. It is not registered then, so this raises no event. */
static void clear_staging(const struct batch_tools *tools)
{
    if (KERNEL(madvise, tools->staging, STAGING_BYTES, MADV_DONTNEED) == 0) return;
    KERNEL(munlock, tools->staging, STAGING_BYTES);
    KERNEL(madvise, tools->staging, STAGING_BYTES, MADV_DONTNEED);
}

/* The kernel would also move the pages of a new mapping, in a range that was freed without an event. */
static long move(const struct batch_tools *tools, uint32_t first, uint32_t count)
{
    uint64_t address = tools->control->addresses[first], bytes = (uint64_t)count * PAGE;
    long error = faults_check(tools->faults, address, bytes);
    if (error != 0) return error == -ENOENT && count > 1 ? -EINVAL : error;
    return faults_move(tools->faults, (uintptr_t)place_of(tools, first), address, bytes);
}

/* How many pages at the front of a run are present. The first is known to be. */
static uint32_t present_pages(const struct batch_tools *tools, uint64_t address, uint32_t count)
{
    unsigned char present[BATCH_PAGES] = {0};
    uint32_t found = 1;
    if (count > 1 && !tools->filtered) KERNEL(mincore, address, (size_t)count * PAGE, present);
    while (found < count && (present[found] & 1)) found++;
    return found;
}

/*
 * The kernel moves neither a page that fork has shared nor one that is pinned for I/O. Breaking the sharing tells
 * them apart.
 */
static long move_unshared(const struct batch_tools *tools, uint32_t page, uint32_t count)
{
    uint64_t address = tools->control->addresses[page];
    count = present_pages(tools, address, count);
    long result = faults_protect(tools->faults, address, (uint64_t)count * PAGE, 0);
    if (result != 0) return result;
    faults_unshare(address, (uint64_t)count * PAGE);
    return move(tools, page, count);
}

/* An unregistered hole reads as zeros. A page of zeros may count as one, because its own place now reads the same. */
static int has_data(const struct batch_tools *tools, char *place)
{
    size_t zeros = 0;
    if (faults_unregister(tools->faults, (uintptr_t)place, PAGE) != 0) return 0;
    while (zeros < PAGE && place[zeros] == 0) zeros++;
    if (zeros == PAGE) KERNEL(madvise, place, PAGE, MADV_DONTNEED);
    faults_register(tools->faults, (uintptr_t)place, PAGE, 0);
    return zeros < PAGE;
}

/* Some kernels move pages and still report an error. systemd's usual filter does not permit mincore. */
static int has_arrived(const struct batch_tools *tools, uint32_t page)
{
    unsigned char byte = 0;
    char *place = place_of(tools, page);
    if (tools->filtered)
        return tools->memory >= 0 ? KERNEL(pread64, tools->memory, &byte, 1, place) == 1 : has_data(tools, place);
    KERNEL(mincore, place, PAGE, &byte);
    return byte & 1;
}

/* After an answer from the pager, this thread may have taken the CPU that the pager needs to leave the gate. */
static long move_through_gate(const struct batch_tools *tools, uint32_t page, uint32_t count, struct movable *known)
{
    if (!(tools->control->batch == BATCH_ASKED ? gate_enter(tools->control) : gate_await(tools->control)))
        return -EAGAIN;
    count = movable_pages(tools, tools->control->addresses[page], count, known);
    long result = count == 0 ? -EPERM : move(tools, page, count);
    if (result == -EBUSY && !has_arrived(tools, page)) result = move_unshared(tools, page, count);
    uint32_t moved = result > 0 ? (uint32_t)(result / PAGE) : 0;
    while (moved < count && has_arrived(tools, page + moved)) moved++;
    if (moved > 0) batch_mark(tools, page, moved);
    gate_leave(tools->control);
    return moved > 0 ? (long)moved * PAGE : result;
}

/* Returns 0 if nothing more can be moved now. */
static int move_run(const struct batch_tools *tools, uint32_t page, uint32_t count, struct movable *known)
{
    uint8_t *outcomes = tools->control->outcomes;
    for (uint32_t end = page + count, most = count; page < end;) {
        uint32_t tried = end - page < most ? end - page : most;
        long result = move_through_gate(tools, page, tried, known);
        if (result != (long)tried * PAGE) known->end = 0;
        if (result > 0) {
            memcpy(tools->control->pages[page], place_of(tools, page), (size_t)result);
            for (; result > 0; result -= PAGE) outcomes[page++] = PAGE_MOVED;
        } else if (result == -EINVAL && tried > 1) most = 1; /* the run may span two mappings */
        else if (result == -EINVAL) page++;
        else if (result == -ENOENT) outcomes[page++] = PAGE_MISSING;
        else if (result == -EAGAIN) return 0;
        else outcomes[page++] = PAGE_KEPT;
    }
    return 1;
}

int batch_move(const struct batch_tools *tools)
{
    struct control *control = tools->control;
    struct movable known = {0};
    int goes_on = 1;
    clear_staging(tools);
    if (faults_register(tools->faults, (uintptr_t)tools->staging, STAGING_BYTES, 0) != 0) return 0;
    for (uint32_t page = 0, count; goes_on && page < control->batch_pages; page += count) {
        count = batch_run_at(control, page);
        if (control->outcomes[page] == PAGE_PENDING) goes_on = move_run(tools, page, count, &known);
    }
    faults_unregister(tools->faults, (uintptr_t)tools->staging, STAGING_BYTES);
    clear_staging(tools);
    return goes_on;
}
