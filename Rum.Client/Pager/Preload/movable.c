#define _GNU_SOURCE
#include "movable.h"

#include <sys/ioctl.h>
#include <sys/mman.h>

#include "faults.h"
#include "kernel.h"

enum { HUGE_BYTES = 2 << 20, BLOCK_BYTES = 64 * PAGE };

/* PAGEMAP_SCAN of Linux 6.7, which Debian 12's headers lack. */
enum { IS_SWAPPED = 1 << 4, IS_HUGE = 1 << 6 };
struct scan {
    uint64_t size, flags, start, end, walk_end, regions, region_count, pages_max, inverted, all_of, any_of, returned;
};
#define IOCTL_SCAN _IOWR('f', 16, struct scan)

/* Finds the huge and swapped pages of a range, or of its front. */
static void search(int pagemap, uint64_t start, uint64_t end, struct movable *known)
{
    const long most = sizeof known->gaps / sizeof *known->gaps;
    struct scan scan = {.size = sizeof scan, .start = start, .end = end, .regions = (uintptr_t)known->gaps,
                        .region_count = most, .any_of = IS_SWAPPED | IS_HUGE, .returned = IS_SWAPPED | IS_HUGE};
    known->gap_count = KERNEL(ioctl, pagemap, IOCTL_SCAN, &scan);
    known->start = start;
    known->end = known->gap_count == most ? known->gaps[most - 1].end : end;
}

/* The first of them within a range. Without any, it starts at the range's end. */
static struct region first_gap(const struct movable *known, uint64_t start, uint64_t end)
{
    for (long i = 0; i < known->gap_count; i++) {
        struct region gap = known->gaps[i];
        if (gap.end <= start || gap.start >= end) continue;
        return (struct region){gap.start > start ? gap.start : start, gap.end < end ? gap.end : end, gap.kinds};
    }
    return (struct region){end, end, 0};
}

/*
 * A marker and a guard look like pages in swap. This way of reading fails on them, where a load would wait for the
 * pager. A page of a batch is not remote, so its marker can go.
 */
static void swap_in(const struct batch_tools *tools, uint64_t start, uint64_t end)
{
    for (char byte; start < end; start += PAGE)
        if (KERNEL(pread64, tools->memory, &byte, 1, start) != 1) faults_protect(tools->faults, start, PAGE, 0);
}

/* MADV_COLD splits a huge page of which it gets a part, unless that is pinned or shared. */
static void split(uint64_t address) { KERNEL(madvise, address, PAGE, MADV_COLD); }

/* A store ends the sharing. Changing the protection of only a part would hide that the page is huge. */
static void unshare_and_split(int faults, uint64_t address)
{
    if (faults_protect(faults, address & -(uint64_t)HUGE_BYTES, HUGE_BYTES, 0) != 0) return;
    faults_unshare(address, PAGE);
    split(address);
}

uint32_t movable_pages(const struct batch_tools *tools, uint64_t address, uint32_t count, struct movable *known)
{
    uint64_t end = address + (uint64_t)count * PAGE, searched = ((end - 1) | (BLOCK_BYTES - 1)) + 1;
    if (address < known->start || end > known->end) search(tools->pagemap, address, searched, known);
    struct region unsafe = first_gap(known, address, end);
    for (int tries = 0; tries < 2 && unsafe.start == address; tries++) {
        if (unsafe.kinds & IS_SWAPPED) swap_in(tools, address, unsafe.end);
        else if (tries == 0) split(address);
        else unshare_and_split(tools->faults, address);
        search(tools->pagemap, address, searched, known);
        unsafe = first_gap(known, address, end);
    }
    return (uint32_t)((unsafe.start - address) / PAGE);
}
