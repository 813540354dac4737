/*
 * Remote memory for the functions that allocate. It begins with the first that asks. All may be called by any thread at
 * any time; none changes errno.
 */
#ifndef RUM_PRELOAD_REMOTE_H
#define RUM_PRELOAD_REMOTE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Where it lies; bytes 0 until there is some. */
extern struct remote_space {
    uintptr_t start;
    uint64_t bytes;
} remote_space;

/* The same in a child, which has none. */
uintptr_t remote_base(void);

static inline int is_remote(const void *pointer)
{
    return (uintptr_t)pointer - remote_space.start < remote_space.bytes;
}

/* A stretch of it that something is in, and the size of each object there; as in Rum.Pager/Native/share.h. */
struct remote_live {
    uintptr_t start;
    uint64_t bytes, object_bytes;
};

/* All there are now, by the next allocator, sorted; *count 0: none, or there is no telling now. */
struct remote_live *remote_live(size_t *count);

/* In a child made by fork: it has none, and can't have any. One whose parent had none may begin. */
void remote_forget(void);

/* Whether a range lies in memory that is allocated now. */
int remote_is_allocated(const void *start, size_t length);

/* mmap without this library in front of it. */
void *kernel_mmap(void *address, size_t length, int protection, int flags, int file, off_t offset);

/* Looks for the silos now. */
void remote_begin(void);

/* Whether the calling thread is at work for librum.so, or there is none to ask. */
int remote_is_inside(void);

/* NULL: there is none to be had, or not by this thread now; local memory does then. alignment 0: as malloc. */
void *remote_alloc(size_t size, size_t alignment, int zeros);
void *remote_realloc(void *pointer, size_t size);
size_t remote_usable_size(void *pointer);
void remote_free(void *pointer);

/* Makes whole pages zeros. 0: done. */
int remote_discard(void *pointer, size_t length);

/* madvise as librum.so does it. */
int remote_madvise(void *pointer, size_t length, int advice);

#endif
