#define _GNU_SOURCE
#include "batch.h"

#include <emmintrin.h>
#include <string.h>
#include <sys/mman.h>

#include "faults.h"
#include "gate.h"
#include "kernel.h"

enum { STAGING_BYTES = STAGING_PAGES * PAGE, PAGE_TO_COPY = PAGE_COPIED + 1 };

/* How many pages from the first on are neighbours with the same outcome. */
static uint32_t run_at(const struct control *control, uint32_t first)
{
    uint32_t end = first + 1;
    while (end < control->batch_pages && control->addresses[end] == control->addresses[end - 1] + PAGE
           && control->outcomes[end] == control->outcomes[first])
        end++;
    return end - first;
}

static char *end_of_spares(const struct batch_tools *tools) { return tools->staging + (size_t)tools->spares * PAGE; }

/* Empties the rest of the staging area, which mlockall fills. It is not registered then, so this raises no event. */
static void clear_staging(const struct batch_tools *tools)
{
    size_t bytes = (size_t)(STAGING_PAGES - tools->spares) * PAGE;
    if (KERNEL(madvise, end_of_spares(tools), bytes, MADV_DONTNEED) == 0) return;
    KERNEL(munlock, tools->staging, STAGING_BYTES);
    KERNEL(madvise, end_of_spares(tools), bytes, MADV_DONTNEED);
}

static long move(const struct batch_tools *tools, uint32_t first, uint32_t count)
{
    return faults_move(tools->faults, (uintptr_t)end_of_spares(tools), tools->control->addresses[first],
                       (uint64_t)count * PAGE);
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
 * them apart. The pages are present, so this cannot wait for the pager.
 */
static long move_unshared(const struct batch_tools *tools, uint32_t page, uint32_t count)
{
    uint64_t address = tools->control->addresses[page];
    count = present_pages(tools, address, count);
    long result = faults_protect(tools->faults, address, (uint64_t)count * PAGE, 0);
    if (result != 0) return result;
    KERNEL(madvise, address, (size_t)count * PAGE, MADV_POPULATE_WRITE);
    return move(tools, page, count);
}

/* Some kernels move a page and still report an error. systemd's usual filter does not permit mincore. */
static int has_arrived(const struct batch_tools *tools)
{
    unsigned char byte = 0;
    char *place = end_of_spares(tools);
    if (tools->filtered && tools->memory >= 0) return KERNEL(pread64, tools->memory, &byte, 1, place) == 1;
    KERNEL(mincore, place, PAGE, &byte);
    return byte & 1;
}

static long move_through_gate(const struct batch_tools *tools, uint32_t page, uint32_t count)
{
    long result = -EAGAIN;
    if (gate_enter(tools->control)) {
        result = move(tools, page, count);
        if (result == -EBUSY && !has_arrived(tools)) result = move_unshared(tools, page, count);
        gate_leave(tools->control);
    }
    return result < 0 && has_arrived(tools) ? PAGE : result;
}

/* Copies pages that have just arrived. Clearing each line right after reading it costs almost nothing. */
static void take_images(struct batch_tools *tools, uint32_t page, size_t bytes)
{
    __m128i *to = (__m128i *)tools->control->pages[page], *from = (__m128i *)end_of_spares(tools);
    tools->cleared = tools->clears ? tools->cleared + (uint32_t)(bytes / PAGE) : 0;
    if (!tools->clears) {
        memcpy(to, from, bytes);
        return;
    }
    for (const __m128i *end = from + bytes / sizeof *from; from < end; from += 4, to += 4) {
        __builtin_prefetch((char *)from + PAGE, 0, 2);
        to[0] = from[0], to[1] = from[1], to[2] = from[2], to[3] = from[3];
        from[0] = from[1] = from[2] = from[3] = _mm_setzero_si128();
    }
}

/* Returns 0 if nothing more can be moved now. */
static int move_run(struct batch_tools *tools, uint32_t page, uint32_t count)
{
    uint8_t *outcomes = tools->control->outcomes;
    for (uint32_t end = page + count, most = count; page < end;) {
        uint32_t tried = end - page < most ? end - page : most;
        long result = move_through_gate(tools, page, tried);
        if (result > 0) {
            take_images(tools, page, (size_t)result);
            for (; result > 0; result -= PAGE, tools->spares++) outcomes[page++] = PAGE_MOVED;
        } else if (result == -EINVAL && tried > 1) most = 1; /* the run may span two mappings */
        else if (result == -EINVAL) outcomes[page++] = PAGE_TO_COPY;
        else if (result == -ENOENT) outcomes[page++] = PAGE_MISSING;
        else if (result == -EAGAIN) return 0;
        else outcomes[page++] = PAGE_KEPT;
    }
    return 1;
}

int batch_move(struct batch_tools *tools)
{
    struct control *control = tools->control;
    memset(control->outcomes, tools->moves ? PAGE_BUSY : PAGE_TO_COPY, BATCH_PAGES);
    if (!tools->moves) return 1;
    clear_staging(tools);
    if (faults_register(tools->faults, (uintptr_t)tools->staging, STAGING_BYTES, 0) != 0) return 0;
    for (uint32_t page = 0, count; page < control->batch_pages; page += count) {
        count = run_at(control, page);
        if (!move_run(tools, page, count)) break;
    }
    faults_unregister(tools->faults, (uintptr_t)tools->staging, STAGING_BYTES);
    batch_trim(tools);
    return memchr(control->outcomes, PAGE_TO_COPY, control->batch_pages) != NULL;
}

int batch_has_spares(const struct batch_tools *tools)
{
    return tools->control->install_pages[tools->control->installs_done % INSTALLS] <= tools->spares;
}

/* Returns how many of them, at their end, hold zeros. */
static uint32_t take_spares(struct batch_tools *tools, uint32_t count)
{
    uint32_t cleared = tools->cleared < count ? tools->cleared : count;
    tools->spares -= count;
    tools->cleared -= cleared;
    return cleared;
}

void batch_install(struct batch_tools *tools)
{
    struct control *control = tools->control;
    uint32_t index = control->installs_done % INSTALLS, count = control->install_pages[index];
    uint64_t address = control->install_addresses[index], bytes = (uint64_t)count * PAGE;
    char *images = control->install_images[index];
    int recycles = count <= tools->spares, zeros = control->installs_zeros[index];
    long done = 0;
    uint32_t cleared = 0;
    if (recycles) {
        cleared = take_spares(tools, count);
        images = zeros ? end_of_spares(tools) : memcpy(end_of_spares(tools), images, bytes);
    }
    if (zeros) memset(images, 0, bytes - (size_t)cleared * PAGE);
    tools->clears = zeros;
    if (gate_enter(control)) {
        done = (recycles ? faults_move : faults_copy)(tools->faults, address, (uintptr_t)images, bytes);
        gate_leave(control);
    }
    if (recycles && done < (long)bytes) clear_staging(tools);
    control->install_pages[index] = done > 0 ? (uint32_t)(done / PAGE) : 0;
    control->spare_pages = tools->spares;
    control->installs_done++;
    /* Last, because the thread may take this CPU. */
    if (done > 0) faults_wake(tools->faults, address, (uint64_t)done);
}

void batch_trim(struct batch_tools *tools)
{
    uint32_t most = tools->control->keeps_spares ? SPARE_PAGES : 0;
    if (tools->spares > most) {
        take_spares(tools, tools->spares - most);
        clear_staging(tools);
    }
    tools->control->spare_pages = tools->spares;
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
