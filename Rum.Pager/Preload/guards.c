#define _GNU_SOURCE
#include "guards.h"

#include <fcntl.h>
#include <link.h>

#include "guard_code.h"
#include "kernel.h"
#include "maps.h"
#include "mover.h"
#include "report.h"
#include "settings.h"

#define FLAG(first, second) (' ' << 24 | (first) << 16 | (second) << 8 | ' ')

static _Atomic int seen;

void guards_note_seen(void) { seen = 1; }

static int has_paged_guards(long smaps)
{
    unsigned char text[1024] = {0};
    uint32_t last = 0;
    int is_paged = 0, is_guarded = 0;
    for (long bytes; (bytes = KERNEL(read, smaps, text, sizeof text)) > 0;) {
        for (long at = 0; at < bytes; at++) {
            last = last << 8 | text[at];
            is_paged = text[at] != '\n' && (is_paged || last == FLAG('u', 'm'));
            is_guarded = text[at] != '\n' && (is_guarded || last == FLAG('g', 'u'));
            if (is_paged && is_guarded) return 1;
        }
    }
    return 0;
}

static long open_own(const char *path) { return KERNEL(openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC); }

/* The page map shows a guard like a page in swap. */
static int are_guards(long pagemap, uint64_t page, uint64_t end)
{
    enum { ENTRIES = 64, SWAPPED_BIT = 62 };
    for (uint64_t entries[ENTRIES] = {0}; page < end; page += ENTRIES) {
        size_t count = end - page < ENTRIES ? end - page : ENTRIES, size = count * sizeof *entries;
        if (KERNEL(pread64, pagemap, entries, size, page * sizeof *entries) != (long)size) return 0;
        for (size_t i = 0; i < count; i++)
            if (!(entries[i] >> SWAPPED_BIT & 1)) return 0;
    }
    return 1;
}

int guards_cover(uintptr_t start, size_t bytes)
{
    long pagemap = open_own("/proc/thread-self/pagemap");
    int covered = are_guards(pagemap, start / PAGE, (start + bytes + PAGE - 1) / PAGE);
    KERNEL(close, pagemap);
    return covered;
}

static int has_trace(void)
{
    long smaps = open_own("/proc/thread-self/smaps");
    int found = has_paged_guards(smaps);
    KERNEL(close, smaps);
    return found;
}

struct search {
    long memory, pagemap;
    uint64_t libc;
};

static int contains(const struct mapping *mapping, uintptr_t address)
{
    return address - mapping->start < mapping->end - mapping->start;
}

/* Patching has split the C library's code into several mappings, which share this inode. */
static int find_libc(const struct mapping *mapping, void *inode)
{
    *(uint64_t *)inode = mapping->inode;
    return contains(mapping, (uintptr_t)dl_iterate_phdr);
}

static int search_in(const struct mapping *mapping, void *argument)
{
    const struct search *search = argument;
    int is_known = mapping->inode == search->libc || contains(mapping, (uintptr_t)search_in);
    return mapping->is_executable && mapping->inode != 0 && !is_known
        && guard_code_is_in(search->memory, search->pagemap, mapping->start, mapping->end);
}

static int has_code(void)
{
    struct search search = {open_own("/proc/thread-self/mem"), open_own("/proc/thread-self/pagemap"), 0};
    maps_visit(find_libc, &search.libc);
    int found = maps_visit(search_in, &search);
    KERNEL(close, search.memory);
    KERNEL(close, search.pagemap);
    return found;
}

void guards_report(void)
{
    static const char why[] = "a remote page keeps its contents under such a guard; use rum swap";
    if (!mover_has_evicted() || KERNEL(madvise, NULL, 0, GUARD_INSTALL) != 0) return;
    if (!seen && has_trace())
        report_own("the program installed guard pages by a direct system call, and its results may be wrong: ", why);
    else if (!settings.redirects && has_code())
        report_own("if the program installed guard pages by a direct system call, its results may be wrong: ", why);
}
