#define _GNU_SOURCE
#include "movable.h"

#include <sys/ioctl.h>
#include <sys/mman.h>

#include "faults.h"
#include "kernel.h"

enum { HUGE_BYTES = 2 << 20, BLOCK_BYTES = 64 * PAGE };

/* PAGEMAP_SCAN of Linux 6.7, which Debian 12's headers lack. */
enum { IS_SWAPPED = 1 << 4, IS_HUGE = 1 << 6 };
struct region {
    uint64_t start, end, kinds;
};
struct scan {
    uint64_t size, flags, start, end, walk_end, regions, region_count, pages_max, inverted, all_of, any_of, returned;
};
#define IOCTL_SCAN _IOWR('f', 16, struct scan)

/* The first huge or swapped pages of a range. Without any, it starts at the range's end. */
static struct region find_unsafe(int pagemap, uint64_t start, uint64_t end)
{
    struct region found = {end, end, 0};
    struct scan scan = {.size = sizeof scan, .start = start, .end = end, .regions = (uintptr_t)&found,
                        .region_count = 1, .any_of = IS_SWAPPED | IS_HUGE, .returned = IS_SWAPPED | IS_HUGE};
    KERNEL(ioctl, pagemap, IOCTL_SCAN, &scan);
    return found;
}

/* MADV_COLD splits a huge page of which it gets a part, unless that is pinned or shared. */
static void split(uint64_t address) { KERNEL(madvise, address, PAGE, MADV_COLD); }

/* A store ends the sharing. Changing the protection of only a part would hide that the page is huge. */
static void unshare_and_split(int faults, uint64_t address)
{
    if (faults_protect(faults, address & -(uint64_t)HUGE_BYTES, HUGE_BYTES, 0) != 0) return;
    KERNEL(madvise, address, PAGE, MADV_POPULATE_WRITE);
    split(address);
}

uint32_t movable_pages(const struct batch_tools *tools, uint64_t address, uint32_t count, struct movable *known)
{
    uint64_t end = address + (uint64_t)count * PAGE;
    if (known != NULL && known->start <= address && end <= known->end) return count;
    uint64_t searched = known == NULL ? end : ((end - 1) | (BLOCK_BYTES - 1)) + 1;
    struct region unsafe = find_unsafe(tools->pagemap, address, searched);
    if (known != NULL) *known = (struct movable){address, unsafe.start};
    if (unsafe.start >= end) return count;
    if (unsafe.end > end) unsafe.end = end;
    for (int tries = 0; tries < 2 && unsafe.start == address; tries++) {
        if (unsafe.kinds & IS_SWAPPED) KERNEL(madvise, address, unsafe.end - address, MADV_POPULATE_READ);
        else if (tries == 0) split(address);
        else unshare_and_split(tools->faults, address);
        unsafe = find_unsafe(tools->pagemap, address, end);
    }
    return (uint32_t)((unsafe.start - address) / PAGE);
}
