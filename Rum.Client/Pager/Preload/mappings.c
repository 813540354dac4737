#define _GNU_SOURCE
#include "mappings.h"

#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/statfs.h>

#include "anonymous.h"
#include "callers.h"
#include "growth.h"
#include "guards.h"
#include "kernel.h"
#include "lock.h"
#include "mover.h"
#include "overcommit.h"
#include "program_code.h"
#include "settings.h"
#include "shared_memory.h"
#include "unpaged.h"

/* The pager keeps a reserve for less than this. */
enum { CLAIM_MIN = 2 << 20 };

/* The smallest range for which MADV_RANDOM is worth a look at /proc. */
enum { HINTED_MIN = 128 << 10 };

/* A watched heap has between one and two such margins mapped beyond its break, so that scans can fill it ahead. */
enum { HEAP_MARGIN = 4 << 20 };

/* The program's break, and the kernel's if that was set beyond it. */
static size_t program_break, margin_end;

/* The newest mapping, if it has a file. Advice usually follows mmap at once. */
static _Atomic long newest_file;

/*
 * Stacks stay local, because the kernel writes to that of an exiting thread and waits for no page then. So does the
 * memory of librum.so, which has a pager of its own.
 */
static int stays_local(size_t length, int protection, int flags, void *code)
{
    enum caller caller = callers_find(code);
    if ((flags & (MAP_STACK | MAP_GROWSDOWN | MAP_LOCKED | MAP_HUGETLB)) || caller == CALLER_LIBRUM) return 1;
    return settings.user_mode
        && (length < settings.at_least || !(protection & PROT_WRITE) || !(settings.maps || caller == CALLER_LIBC));
}

/* Without swap, the kernel can reclaim no page of shared memory. */
static int is_shared_memory(int flags, int file)
{
    struct statfs system = {0};
    if ((flags & MAP_TYPE) == MAP_PRIVATE) return 0;
    return (flags & MAP_ANONYMOUS) || (KERNEL(fstatfs, file, &system) == 0 && system.f_type == TMPFS_MAGIC);
}

/* A stack is mapped without access at first. */
static void before_unpaged(size_t length, int protection, int flags, int file)
{
    int writable = protection & PROT_WRITE;
    if (flags & MAP_HUGETLB) unpaged_announce_huge(length);
    else if (writable && is_shared_memory(flags, file)) {
        unpaged_announce(UNPAGED_SHARED, length);
        growth_add_local(length);
    } else if (flags & (MAP_STACK | MAP_GROWSDOWN)) unpaged_announce(UNPAGED_STACK, length);
    else if (flags & MAP_LOCKED) unpaged_announce(UNPAGED_LOCKED, length);
    else if (writable && (flags & (MAP_TYPE | MAP_ANONYMOUS)) == MAP_PRIVATE) unpaged_announce(UNPAGED_FILE, length);
}

/* Needs the lock. */
static void request_range(uint32_t request, long start, size_t length)
{
    struct control *control = mover_control();
    if (control == NULL || length == 0) return;
    control->start = (uint64_t)start;
    control->bytes = whole_pages(length);
    mover_request(request);
}

static void watch(long start, size_t length) { request_range(REQUEST_WATCH, start, length); }

/* For a mapping that was made without the lock, while the pager may have started to watch. */
static void grew_unwatched(long start, size_t length, int writable)
{
    if (writable) growth_add(length);
    if (!growth_is_watched()) return;
    uint64_t signals = lock_take();
    watch(start, length);
    lock_release(signals);
}

static long change(long number, long a, long b, long c, long d, long e)
{
    if (!growth_is_watched()) return kernel_call(number, a, b, c, d, e, 0);
    uint64_t signals = lock_take();
    long result = kernel_call(number, a, b, c, d, e, 0);
    /* Shows the pager that later changes of the new range did not overlap with this call (RecentMoves.cs). */
    if (number == SYS_mremap && result != a && !kernel_failed(result)) mover_request(REQUEST_REMAPPED);
    lock_release(signals);
    return result;
}

static long map(void *address, size_t length, int protection, int flags, int file, off_t offset, void *caller)
{
    if ((flags & (MAP_TYPE | MAP_ANONYMOUS)) == MAP_PRIVATE && anonymous_file(file)) flags |= MAP_ANONYMOUS;
    int anonymous = (flags & (MAP_TYPE | MAP_ANONYMOUS)) == (MAP_PRIVATE | MAP_ANONYMOUS);
    int paged = anonymous && !stays_local(length, protection, flags, caller);
    if (length >= CLAIM_MIN && !paged) before_unpaged(length, protection, flags, file);
    if (paged) flags |= overcommit_flag(length, protection);
    int watched = growth_is_watched(), writable = protection & PROT_WRITE;
    uint64_t signals = watched ? lock_take() : 0;
    /* Populating has to wait until it is known that the pages fit. */
    long start = KERNEL(mmap, address, length, protection, paged ? flags & ~MAP_POPULATE : flags, file, offset);
    int made = !kernel_failed(start);
    if (made) program_code_forget((uintptr_t)start, length);
    newest_file = anonymous ? 0 : start;
    if (made && anonymous && paged == settings.user_mode)
        KERNEL(madvise, start, length, paged ? MADV_SEQUENTIAL : MADV_RANDOM);
    if (made && paged && watched) watch(start, length);
    if (watched) lock_release(signals);
    else if (made && paged) {
        grew_unwatched(start, length, writable);
        if ((flags & MAP_POPULATE) && writable && !growth_is_watched())
            KERNEL(madvise, start, length, MADV_POPULATE_WRITE);
    }
    return overcommit_explain(start);
}

long mappings_mmap(void *address, size_t length, int protection, int flags, int file, off_t offset, void *caller)
{
    long shared = shared_memory_file(length, protection, flags);
    if (shared < 0) return map(address, length, protection, flags, file, offset, caller);
    long start = map(address, length, protection, flags & ~(MAP_ANONYMOUS | MAP_POPULATE), (int)shared, 0, caller);
    KERNEL(close, shared);
    return start;
}

long mappings_munmap(void *address, size_t length)
{
    return change(SYS_munmap, (long)address, (long)length, 0, 0, 0);
}

long mappings_mprotect(void *address, size_t length, int protection)
{
    long result = KERNEL(mprotect, address, length, protection);
    if (result == 0 && (protection & PROT_WRITE)) growth_add(length);
    return overcommit_explain(result);
}

/* Only a call that the kernel would accept may be split. */
static int shrinks_and_moves(uintptr_t from, size_t before, size_t length, int flags, uintptr_t to)
{
    return flags == (MREMAP_MAYMOVE | MREMAP_FIXED) && length > 0 && length < before && to % PAGE == 0
        && (from + before <= to || to + length <= from);
}

long mappings_mremap(void *address, size_t before, size_t length, int flags, void *wanted)
{
    if (!(flags & (MREMAP_FIXED | MREMAP_DONTUNMAP))) wanted = NULL;
    /* Older kernels report such a move with the length from before, which reaches into the destination's neighbours. */
    if (shrinks_and_moves((uintptr_t)address, before, length, flags, (uintptr_t)wanted)
        && !kernel_failed(change(SYS_mremap, (long)address, (long)before, (long)length, 0, 0)))
        before = length;
    long start = change(SYS_mremap, (long)address, (long)before, (long)length, flags, (long)wanted);
    if (!kernel_failed(start)) program_code_forget((uintptr_t)start, length);
    if (flags & MREMAP_DONTUNMAP) before = 0;
    if (!kernel_failed(start) && length > before) growth_add(length - before);
    return flags & MREMAP_MAYMOVE ? overcommit_explain(start) : start;
}

/* SHM_REMAP replaces memory without an event, and mremap raises one. */
long mappings_shmat(int segment, uintptr_t address, int flags)
{
    struct shmid_ds status = {0};
    int replaces = (flags & SHM_REMAP) && address >= PAGE && growth_is_watched();
    if (!replaces || KERNEL(shmctl, segment, IPC_STAT, &status) != 0) return KERNEL(shmat, segment, address, flags);
    long attached = KERNEL(shmat, segment, NULL, flags & ~SHM_REMAP), bytes = (long)status.shm_segsz;
    if (kernel_failed(attached)) return attached;
    if (flags & SHM_RND) address &= -(uintptr_t)PAGE;
    if ((uintptr_t)attached == address) return attached;
    long moved = change(SYS_mremap, attached, bytes, bytes, MREMAP_MAYMOVE | MREMAP_FIXED, (long)address);
    if (!kernel_failed(moved)) return moved;
    KERNEL(shmdt, attached);
    return KERNEL(shmat, segment, address, flags);
}

/* MADV_RANDOM is this library's mark for memory that stays local. On anonymous memory it only concerns swap. */
static int would_mark(uintptr_t start, size_t length, int advice)
{
    return advice == MADV_RANDOM && length >= HINTED_MIN && start % PAGE == 0 && (long)start != newest_file
        && anonymous_range(start, start + length);
}

/* Where the page map cannot be read, guards are installed so many more times. */
enum { GUARD_REPEATS = 8 };

int mappings_is_cold_advice(int advice) { return advice == MADV_COLD || advice == MADV_PAGEOUT; }

static void report_cold(long start, size_t length)
{
    if (mover_control() == NULL) return;
    uint64_t signals = lock_take();
    request_range(REQUEST_COLD, start, length);
    lock_release(signals);
}

long mappings_madvise(void *address, size_t length, int advice)
{
    if (would_mark((uintptr_t)address, length, advice)) return 0;
    long result = advice == MADV_DONTNEED || advice == MADV_FREE || advice == GUARD_INSTALL
        ? change(SYS_madvise, (long)address, (long)length, advice, 0, 0)
        : KERNEL(madvise, address, length, advice);
    if (result == 0 && mappings_is_cold_advice(advice)) report_cold((long)address, length);
    /*
     * The pager has forgotten freed pages, so it could never evict them if they stayed. Guards take the markers of
     * remote pages away, but only an event frees their slots and stops a page that is just leaving or arriving.
     */
    if (result != 0 || (advice != MADV_FREE && advice != GUARD_INSTALL) || !growth_is_watched()) return result;
    change(SYS_madvise, (long)address, (long)length, MADV_DONTNEED, 0, 0);
    /*
     * On some kernels, a page that was on its way until then has replaced its guard. Guards that are in place after the
     * discard are safe: it ends all such installs, and the pager looks for guards before it begins another.
     */
    for (int left = GUARD_REPEATS; advice == GUARD_INSTALL && result == 0 && left > 0; left--) {
        if (guards_cover((uintptr_t)address, length)) break;
        result = change(SYS_madvise, (long)address, (long)length, advice, 0, 0);
        change(SYS_madvise, (long)address, (long)length, MADV_DONTNEED, 0, 0);
    }
    return result;
}

/* Returns the program's new break, and sets the kernel's. */
static size_t move_break(size_t end, size_t *mapped, int with_margin)
{
    size_t current = *mapped == margin_end ? program_break : *mapped, ahead = end + 2 * (size_t)HEAP_MARGIN;
    if (with_margin && end > current && ahead > end) {
        if (end + HEAP_MARGIN > *mapped) *mapped = overcommit_brk(*mapped, ahead);
        if (end <= *mapped) {
            margin_end = *mapped;
            return end;
        }
    }
    *mapped = overcommit_brk(*mapped, end);
    return *mapped == end ? end : current;
}

size_t mappings_brk(size_t end)
{
    int watched = growth_is_watched();
    uint64_t signals = watched ? lock_take() : 0;
    size_t mapped = (size_t)KERNEL(brk, 0), before = whole_pages(mapped);
    size_t now = move_break(end, &mapped, watched && !settings.user_mode);
    size_t added = mapped > before && !settings.user_mode ? mapped - before : 0;
    program_break = now;
    if (watched) {
        watch((long)before, added);
        lock_release(signals);
    } else if (added > 0) grew_unwatched((long)before, added, 1);
    if (now < end) overcommit_explain(-ENOMEM);
    return now;
}

void mappings_add(long start, size_t length, void *code)
{
    if (!settings.user_mode && !stays_local(length, PROT_WRITE, 0, code)) grew_unwatched(start, length, 1);
}
