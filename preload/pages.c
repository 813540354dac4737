#define _GNU_SOURCE
#include "pages.h"

#include <stdatomic.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "remote.h"

enum { PAGE_SHIFT = 12, SPACE_SHIFT = 40 };

/* One byte for each page. Only the parts that are written take memory. */
static unsigned char *_Atomic table;
static atomic_int any_local;

static size_t index_of(const char *page) { return ((uintptr_t)page - remote_base()) >> PAGE_SHIFT; }

int pages_prepare(void)
{
    const size_t bytes = (size_t)1 << (SPACE_SHIFT - PAGE_SHIFT);
    if (atomic_load(&table) != NULL) return 1;
    /* Not by an allocator: it may be the caller. */
    unsigned char *none = NULL, *made = kernel_mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                                                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (made == MAP_FAILED) return 0;
    if (!atomic_compare_exchange_strong(&table, &none, made)) syscall(SYS_munmap, made, bytes);
    return 1;
}

void pages_set(const char *start, size_t length, int flags)
{
    unsigned char *first = atomic_load(&table) + index_of(start);
    if (flags & PAGE_LOCAL) atomic_store(&any_local, 1);
    for (size_t i = 0; i < length >> PAGE_SHIFT; i++) first[i] = (unsigned char)flags;
}

size_t pages_run(const char *start, size_t length, int mask, int *flags)
{
    const unsigned char *all = atomic_load(&table);
    *flags = 0;
    if (all == NULL || (mask == PAGE_LOCAL && !pages_any_local())) return length;
    const unsigned char *first = all + index_of(start);
    size_t count = 1;
    *flags = first[0] & mask;
    while (count < length >> PAGE_SHIFT && (first[count] & mask) == *flags) count++;
    return count << PAGE_SHIFT;
}

size_t pages_count(const char *start, size_t length, int flag)
{
    size_t count = 0;
    for (size_t done = 0; done < length;) {
        int flags = 0;
        size_t run = pages_run(start + done, length - done, flag, &flags);
        if (flags != 0) count += run;
        done += run;
    }
    return count;
}

int pages_any_local(void) { return atomic_load_explicit(&any_local, memory_order_relaxed); }
