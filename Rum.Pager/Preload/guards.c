#define _GNU_SOURCE
#include "guards.h"

#include <fcntl.h>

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

static int has_trace(void)
{
    long smaps = open_own("/proc/thread-self/smaps");
    int found = has_paged_guards(smaps);
    KERNEL(close, smaps);
    return found;
}

static int search(const struct mapping *mapping, void *argument)
{
    const long *files = argument;
    int is_own = (uintptr_t)search - mapping->start < mapping->end - mapping->start;
    return mapping->is_executable && mapping->has_file && !is_own
        && guard_code_is_in(files[0], files[1], mapping->start, mapping->end);
}

static int has_code(void)
{
    long files[] = {open_own("/proc/thread-self/mem"), open_own("/proc/thread-self/pagemap")};
    int found = maps_visit(search, files);
    KERNEL(close, files[0]);
    KERNEL(close, files[1]);
    return found;
}

void guards_report(void)
{
    static const char why[] = "a remote page keeps its contents under such a guard; use rum swap";
    if (!mover_has_evicted() || KERNEL(madvise, NULL, 0, GUARD_INSTALL) != 0) return;
    if (!seen && has_trace())
        report_own("the program installed guard pages by a direct system call, and its results may be wrong: ", why);
    else if (!settings.redirects && has_code())
        report_own("the program can install guard pages by a direct system call, and its results may be wrong: ", why);
}
