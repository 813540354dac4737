#define _GNU_SOURCE
#include "guards.h"

#include <fcntl.h>

#include "kernel.h"
#include "mover.h"
#include "report.h"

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

void guards_report(void)
{
    if (seen || !mover_has_evicted() || KERNEL(madvise, NULL, 0, GUARD_INSTALL) != 0) return;
    long smaps = KERNEL(openat, AT_FDCWD, "/proc/thread-self/smaps", O_RDONLY | O_CLOEXEC);
    if (smaps < 0) return;
    if (has_paged_guards(smaps))
        report_own("the program installed guard pages by a direct system call, and its results may be wrong: ",
                   "a remote page keeps its contents under such a guard; use rum swap");
    KERNEL(close, smaps);
}
