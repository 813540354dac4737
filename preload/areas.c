#define _GNU_SOURCE
#include "areas.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "helper.h"
#include "pages.h"
#include "remote.h"

/* An area has whole granules for itself, so a bit for each says whose it is, without a lock. */
enum { GRANULE_SHIFT = 16, GRANULE = 1 << GRANULE_SHIFT, AREAS = 4096 / 32 };
static atomic_uchar granules[(1ull << (40 - GRANULE_SHIFT)) / 8];

/*
 * Sorted by address. Programs may unmap parts: the allocators among them map too much and cut off what isn't aligned.
 * left: bytes that are still mapped.
 */
static struct area {
    uintptr_t start, end;
    size_t left;
    void *allocated;
} *areas;
static size_t count, room;

/*
 * Areas that were unmapped whole. They stay out of the heap until the next area is mapped, because until then the
 * program may map their addresses again with MAP_FIXED. The limits bound the capacity that they hold at the silos.
 */
enum { KEPT_MAX = 64, KEPT_BYTES_MAX = 64 << 20 };
static uintptr_t kept[KEPT_MAX];
static size_t kept_count, kept_bytes;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

/* The first area that ends after an address. */
static size_t find(uintptr_t address)
{
    size_t low = 0, high = count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (areas[middle].end <= address) low = middle + 1;
        else high = middle;
    }
    return low;
}

static int add(uintptr_t start, size_t length, void *allocated)
{
    if (count == room) {
        size_t more = room == 0 ? AREAS : 2 * room;
        /* Not by an allocator: it may be the one that asks. */
        struct area *larger = (struct area *)syscall(SYS_mmap, NULL, more * sizeof *areas, PROT_READ | PROT_WRITE,
                                                     MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        if (larger == MAP_FAILED) return 0;
        if (room > 0) memcpy(larger, areas, room * sizeof *areas);
        if (room > 0) syscall(SYS_munmap, areas, room * sizeof *areas);
        areas = larger;
        room = more;
    }
    size_t at = find(start);
    memmove(&areas[at + 1], &areas[at], (count - at) * sizeof *areas);
    areas[at] = (struct area){start, start + length, length, allocated};
    count++;
    return 1;
}

static uint64_t granule_of(uintptr_t address) { return (address >> GRANULE_SHIFT) - (remote_base() >> GRANULE_SHIFT); }

static void mark(uintptr_t start, uintptr_t end, int held)
{
    for (uint64_t i = granule_of(start); i <= granule_of(end - 1); i++) {
        if (held) atomic_fetch_or(&granules[i / 8], (unsigned char)(1u << i % 8));
        else atomic_fetch_and(&granules[i / 8], (unsigned char)~(1u << i % 8));
    }
}

int areas_hold(const void *pointer)
{
    uint64_t granule = granule_of((uintptr_t)pointer);
    return granule < sizeof granules * 8
        && (atomic_load_explicit(&granules[granule / 8], memory_order_relaxed) >> granule % 8 & 1);
}

/* With the lock. Returns what is to be freed, or NULL: the area is in use again, or a local mapping has been in it. */
static void *remove_unused(uintptr_t start)
{
    size_t index = find(start);
    if (index == count || areas[index].start != start || areas[index].left > 0) return NULL;
    struct area area = areas[index];
    if (pages_count((char *)start, area.end - start, PAGE_LOCAL) > 0) return NULL;
    pages_set((char *)start, area.end - start, 0);
    mark(start, area.end, 0);
    memmove(&areas[index], &areas[index + 1], (--count - index) * sizeof *areas);
    return area.allocated;
}

static void release_kept(void)
{
    pthread_mutex_lock(&lock);
    kept_bytes = 0;
    while (kept_count > 0) {
        void *allocated = remove_unused(kept[--kept_count]);
        pthread_mutex_unlock(&lock);
        helper_free(allocated);
        pthread_mutex_lock(&lock);
    }
    pthread_mutex_unlock(&lock);
}

void *areas_map(size_t length)
{
    if (!pages_prepare()) return NULL;
    release_kept();
    void *allocated = helper_alloc(length + 2 * GRANULE);
    if (allocated == NULL) return NULL;
    uintptr_t start = ((uintptr_t)allocated + GRANULE - 1) & -(uintptr_t)GRANULE;
    pthread_mutex_lock(&lock);
    int added = add(start, length, allocated);
    if (added) mark(start, start + length, 1);
    pthread_mutex_unlock(&lock);
    if (added) return (void *)start;
    helper_free(allocated);
    return NULL;
}

int areas_claim(char *start, size_t length)
{
    uintptr_t at = (uintptr_t)start;
    pthread_mutex_lock(&lock);
    size_t index = find(at);
    int holds = index < count && areas[index].start <= at && at + length <= areas[index].end;
    for (size_t done = 0, run; holds && done < length; done += run) {
        int flags;
        run = pages_run(start + done, length - done, PAGE_UNMAPPED | PAGE_LOCAL, &flags);
        if (!(flags & PAGE_UNMAPPED)) continue;
        areas[index].left += run;
        pages_set(start + done, run, flags & PAGE_LOCAL);
    }
    pthread_mutex_unlock(&lock);
    return holds;
}

void areas_reserve(char *start, size_t length)
{
    kernel_mmap(start, length, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1, 0);
}

/* Drops what is mapped in a range, and returns how many bytes that were. Without in_area remote pages stay. */
static size_t drop(char *start, size_t length, int in_area)
{
    size_t dropped = 0;
    for (size_t done = 0, run; done < length; done += run) {
        int flags;
        char *at = start + done;
        run = pages_run(at, length - done, PAGE_UNMAPPED | PAGE_LOCAL, &flags);
        if (flags == PAGE_LOCAL) areas_reserve(at, run);
        if (!in_area || (flags & PAGE_UNMAPPED)) continue;
        if (flags == 0) {
            /* The next owner must not inherit its protection. */
            mprotect(at, run, PROT_READ | PROT_WRITE);
            helper_discard(at, run);
        }
        pages_set(at, run, flags | PAGE_UNMAPPED);
        dropped += run;
    }
    return dropped;
}

/* After the pages were dropped: another thread may give the area to the heap as soon as nothing is left of it. */
static void subtract(uintptr_t start, size_t bytes)
{
    void *allocated = NULL;
    pthread_mutex_lock(&lock);
    struct area *area = &areas[find(start)];
    size_t length = area->end - area->start;
    area->left -= bytes;
    if (area->left == 0 && kept_count < KEPT_MAX && kept_bytes + length <= KEPT_BYTES_MAX) {
        kept[kept_count++] = start;
        kept_bytes += length;
    } else allocated = remove_unused(start);
    pthread_mutex_unlock(&lock);
    helper_free(allocated);
}

void areas_unmap(char *start, size_t length)
{
    uintptr_t at = (uintptr_t)start, end = at + length;
    while (at < end) {
        pthread_mutex_lock(&lock);
        size_t index = find(at);
        struct area area = index < count ? areas[index] : (struct area){end, end, 0, NULL};
        pthread_mutex_unlock(&lock);
        int in_area = area.start <= at;
        uintptr_t border = in_area ? area.end : area.start, to = border < end ? border : end;
        size_t dropped = drop((char *)at, to - at, in_area);
        if (dropped > 0) subtract(area.start, dropped);
        at = to;
    }
}
