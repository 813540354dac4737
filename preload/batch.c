#define _GNU_SOURCE
#include "batch.h"

#include <string.h>
#include <sys/mman.h>

#include "faults.h"
#include "kernel.h"

enum { STAGING_BYTES = BATCH_PAGES * PAGE, PAGE_TO_COPY = PAGE_COPIED + 1 };

/* How many pages from the first on are neighbours with the same outcome. */
static uint32_t run_at(const struct control *control, uint32_t first)
{
    uint32_t end = first + 1;
    while (end < control->batch_pages && control->addresses[end] == control->addresses[end - 1] + PAGE
           && control->outcomes[end] == control->outcomes[first])
        end++;
    return end - first;
}

static long move(const struct batch_tools *tools, uint32_t first, uint32_t count)
{
    return faults_move(tools->faults, (uintptr_t)tools->staging + (uint64_t)first * PAGE,
                       tools->control->addresses[first], (uint64_t)count * PAGE);
}

/*
 * The kernel moves neither a page that fork has shared nor one that is pinned for I/O. Breaking the sharing tells
 * them apart. The page is present, so this cannot wait for the pager.
 */
static long move_unshared(const struct batch_tools *tools, uint32_t page)
{
    uint64_t address = tools->control->addresses[page];
    long result = faults_protect(tools->faults, address, PAGE, 0);
    if (result != 0) return result;
    KERNEL(madvise, address, PAGE, MADV_POPULATE_WRITE);
    return move(tools, page, 1);
}

static void move_run(const struct batch_tools *tools, uint32_t page, uint32_t count)
{
    uint8_t *outcomes = tools->control->outcomes;
    for (uint32_t end = page + count, most = count; page < end;) {
        uint32_t tried = end - page < most ? end - page : most;
        long result = move(tools, page, tried);
        if (result == -EBUSY) result = move_unshared(tools, page);
        if (result > 0) {
            for (; result > 0; result -= PAGE) outcomes[page++] = PAGE_MOVED;
        } else if (result == -EINVAL && tried > 1) most = 1; /* the run may span two mappings */
        else if (result == -EINVAL) outcomes[page++] = PAGE_TO_COPY;
        else if (result == -ENOENT) outcomes[page++] = PAGE_MISSING;
        else if (result == -EAGAIN) return;
        else outcomes[page++] = PAGE_KEPT;
    }
}

/* Some kernels move a page and still report an error. systemd's usual filter does not permit mincore. */
static int has_arrived(const struct batch_tools *tools, uint32_t page)
{
    unsigned char byte = 0;
    char *place = tools->staging + (size_t)page * PAGE;
    if (tools->filtered && tools->memory >= 0) return KERNEL(pread64, tools->memory, &byte, 1, place) == 1;
    KERNEL(mincore, place, PAGE, &byte);
    return byte & 1;
}

static void move_all(const struct batch_tools *tools)
{
    struct control *control = tools->control;
    for (uint32_t page = 0, count; page < control->batch_pages; page += count) {
        count = run_at(control, page);
        move_run(tools, page, count);
    }
    for (uint32_t page = 0; page < control->batch_pages; page++) {
        if (control->outcomes[page] != PAGE_MOVED && !has_arrived(tools, page)) continue;
        control->outcomes[page] = PAGE_MOVED;
        memcpy(control->pages[page], tools->staging + (size_t)page * PAGE, PAGE);
    }
}

int batch_move(const struct batch_tools *tools)
{
    struct control *control = tools->control;
    memset(control->outcomes, tools->moves ? PAGE_BUSY : PAGE_TO_COPY, BATCH_PAGES);
    if (!tools->moves) return 1;
    /* mlockall fills it. It is registered only while it is used, so that emptying it raises no event. */
    if (KERNEL(madvise, tools->staging, STAGING_BYTES, MADV_DONTNEED) != 0) {
        KERNEL(munlock, tools->staging, STAGING_BYTES);
        KERNEL(madvise, tools->staging, STAGING_BYTES, MADV_DONTNEED);
    }
    if (faults_register(tools->faults, (uintptr_t)tools->staging, STAGING_BYTES, 0) != 0) return 0;
    move_all(tools);
    faults_unregister(tools->faults, (uintptr_t)tools->staging, STAGING_BYTES);
    KERNEL(madvise, tools->staging, STAGING_BYTES, MADV_DONTNEED);
    return memchr(control->outcomes, PAGE_TO_COPY, control->batch_pages) != NULL;
}

void batch_postpone(const struct batch_tools *tools)
{
    for (uint32_t page = 0; page < BATCH_PAGES; page++)
        if (tools->control->outcomes[page] == PAGE_TO_COPY) tools->control->outcomes[page] = PAGE_BUSY;
}

void batch_copy(const struct batch_tools *tools)
{
    struct control *control = tools->control;
    for (uint32_t page = 0, count; page < control->batch_pages; page += count) {
        count = run_at(control, page);
        if (control->outcomes[page] != PAGE_TO_COPY) continue;
        uint64_t address = control->addresses[page];
        long result = faults_protect(tools->faults, address, (uint64_t)count * PAGE, 1);
        if (result == -ENOENT && count > 1) {
            count = 1;
            result = faults_protect(tools->faults, address, PAGE, 1);
        }
        if (result == 0) result = KERNEL(pread64, tools->memory, control->pages[page], (size_t)count * PAGE, address);
        if (result >= PAGE) count = (uint32_t)(result / PAGE);
        int outcome = result >= PAGE ? PAGE_COPIED : result == -EAGAIN ? PAGE_BUSY : PAGE_KEPT;
        memset(&control->outcomes[page], outcome, count);
    }
}

void batch_drop(const struct batch_tools *tools)
{
    struct control *control = tools->control;
    for (uint32_t page = 0, count; page < control->batch_pages; page += count) {
        count = run_at(control, page);
        if (control->outcomes[page] != PAGE_COPIED) continue;
        if (KERNEL(madvise, control->addresses[page], (size_t)count * PAGE, MADV_DONTNEED) == 0) continue;
        /* Some are locked, and those before them are gone already. */
        for (uint32_t i = page; i < page + count; i++)
            if (KERNEL(madvise, control->addresses[i], PAGE, MADV_DONTNEED) != 0) control->outcomes[i] = PAGE_KEPT;
    }
}
