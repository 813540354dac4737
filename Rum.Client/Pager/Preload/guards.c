#define _GNU_SOURCE
#include "guards.h"

#include <fcntl.h>

#include "kernel.h"

enum { ENTRIES = 64, SWAPPED_BIT = 62, PROTECTED_BIT = 57 };

size_t guards_count(long pagemap, uintptr_t start, size_t pages)
{
    size_t found = 0;
    for (uint64_t entries[ENTRIES] = {0}, page = start / PAGE, end = page + pages; page < end; page += ENTRIES) {
        size_t count = end - page < ENTRIES ? end - page : ENTRIES, size = count * sizeof *entries;
        if (KERNEL(pread64, pagemap, entries, size, page * sizeof *entries) != (long)size) break;
        for (size_t i = 0; i < count; i++) found += entries[i] >> SWAPPED_BIT & ~(entries[i] >> PROTECTED_BIT) & 1;
    }
    return found;
}

int guards_cover(uintptr_t start, size_t bytes)
{
    long pagemap = KERNEL(openat, AT_FDCWD, "/proc/thread-self/pagemap", O_RDONLY | O_CLOEXEC);
    size_t pages = whole_pages(bytes) / PAGE, found = guards_count(pagemap, start, pages);
    KERNEL(close, pagemap);
    return found == pages;
}
