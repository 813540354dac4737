/*
 * The calls that change mappings. The kernel carries each out, and reports to the pager what is unmapped, moved or
 * discarded. It does not report new mappings, so these functions do. They return what the system calls would.
 */
#ifndef RUM_PRELOAD_MAPPINGS_H
#define RUM_PRELOAD_MAPPINGS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

long mappings_mmap(void *address, size_t length, int protection, int flags, int file, off_t offset, void *caller);
long mappings_munmap(void *address, size_t length);
long mappings_mprotect(void *address, size_t length, int protection);
long mappings_mremap(void *address, size_t before, size_t length, int flags, void *wanted);
long mappings_madvise(void *address, size_t length, int advice);
long mappings_shmat(int segment, uintptr_t address, int flags);
size_t mappings_brk(size_t end);

/* Reports private anonymous memory that the loader has mapped for the library with some code. */
void mappings_add(long start, size_t length, void *code);

/* Whether the advice makes its pages leave first. */
int mappings_is_cold_advice(int advice);

#endif
