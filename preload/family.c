/*
 * malloc and its family, for the program and all of its libraries. Allocations of settings.at_least bytes and more are
 * remote, the others are the next allocator's; so is what comes when there is no remote memory. Where a pointer lies
 * says whose it is.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "areas.h"
#include "callers.h"
#include "child.h"
#include "family.h"
#include "next.h"
#include "pages.h"
#include "remote.h"
#include "settings.h"

#define EXPORT __attribute__((visibility("default")))

enum { PAGE = 4096, SMALL = 32 << 10 };

/* Whether memory of this size, for who called the function that asks, is to be remote. */
#define IS_BIG(size) \
    (__builtin_expect((size) >= settings.at_least, 0) \
     && ((size) >= SMALL || ((size) > 0 && !is_library_c(__builtin_return_address(0)))))

/* Whether malloc gave it out, in this process or in its parent. */
static int is_ours(const void *pointer) { return is_remote(pointer) && !areas_hold(pointer); }

static int is_parents(const void *pointer) { return is_inherited(pointer) && !areas_hold(pointer); }

/* The bytes of a block that the program has mapped something over, else 0. The heap must not get such a block back. */
static size_t overlaid_size(void *pointer)
{
    if (__builtin_expect(!pages_any_local(), 1)) return 0;
    size_t size = remote_usable_size(pointer), skipped = -(uintptr_t)pointer % PAGE;
    if (size < skipped + PAGE) return 0;
    return pages_count((char *)pointer + skipped, (size - skipped) & -(size_t)PAGE, PAGE_LOCAL) > 0 ? size : 0;
}

static void release(void *pointer)
{
    size_t size = overlaid_size(pointer), skipped = -(uintptr_t)pointer % PAGE;
    if (size == 0) remote_free(pointer);
    else areas_unmap((char *)pointer + skipped, (size - skipped) & -(size_t)PAGE);
}

static void *allocate(size_t size, int big)
{
    void *pointer = big ? remote_alloc(size, 0, 0) : NULL;
    return pointer != NULL ? pointer : next()->malloc(size);
}

EXPORT void *malloc(size_t size) { return allocate(size, IS_BIG(size)); }

extern __typeof(malloc) own_malloc __attribute__((alias("malloc"), copy(malloc), visibility("hidden")));

int family_serves(void) { return malloc == own_malloc; }

EXPORT void free(void *pointer)
{
    if (is_ours(pointer)) release(pointer);
    else if (!is_parents(pointer)) next()->free(pointer);
}

EXPORT void *calloc(size_t count, size_t size)
{
    size_t bytes;
    void *pointer = !__builtin_mul_overflow(count, size, &bytes) && IS_BIG(bytes) ? remote_alloc(bytes, 0, 1) : NULL;
    return pointer != NULL ? pointer : next()->calloc(count, size);
}

EXPORT size_t malloc_usable_size(void *pointer)
{
    if (pointer == NULL) return 0;
    if (is_parents(pointer)) return inherited_size(pointer);
    return is_ours(pointer) ? remote_usable_size(pointer) : next()->malloc_usable_size(pointer);
}

/* To where it belongs by its new size. */
static void *move(void *pointer, size_t size, int big)
{
    void *moved = allocate(size, big);
    if (moved == NULL) return NULL;
    size_t before = malloc_usable_size(pointer);
    memcpy(moved, pointer, before < size ? before : size);
    free(pointer);
    return moved;
}

EXPORT void *realloc(void *pointer, size_t size)
{
    int big = IS_BIG(size);
    if (pointer == NULL) return allocate(size, big);
    if (!is_ours(pointer) && !is_parents(pointer))
        return big && next()->malloc_usable_size(pointer) < settings.at_least ? move(pointer, size, 1)
                                                                              : next()->realloc(pointer, size);
    if (size == 0) {
        free(pointer);
        return NULL;
    }
    void *moved = big && is_ours(pointer) && overlaid_size(pointer) == 0 ? remote_realloc(pointer, size) : NULL;
    return moved != NULL ? moved : move(pointer, size, big);
}

EXPORT void *reallocarray(void *pointer, size_t count, size_t size)
{
    size_t bytes;
    if (!__builtin_mul_overflow(count, size, &bytes)) return realloc(pointer, bytes);
    errno = ENOMEM;
    return NULL;
}

EXPORT int posix_memalign(void **pointer, size_t alignment, size_t size)
{
    if (alignment % sizeof(void *) != 0 || alignment == 0 || (alignment & (alignment - 1)) != 0) return EINVAL;
    void *remote = IS_BIG(size) ? remote_alloc(size, alignment, 0) : NULL;
    if (remote == NULL) return next()->posix_memalign(pointer, alignment, size);
    *pointer = remote;
    return 0;
}

EXPORT void *memalign(size_t alignment, size_t size)
{
    void *pointer;
    size_t power = sizeof(void *);
    while (power < alignment && power <= SIZE_MAX / 2) power *= 2;
    int error = posix_memalign(&pointer, power, size);
    if (error == 0) return pointer;
    errno = error;
    return NULL;
}

EXPORT void *aligned_alloc(size_t alignment, size_t size) { return memalign(alignment, size); }

EXPORT void *valloc(size_t size) { return memalign(PAGE, size); }

EXPORT void *pvalloc(size_t size) { return memalign(PAGE, (size + PAGE - 1) & -(size_t)PAGE); }
