/*
 * By default the kernel refuses a mapping that is larger than its memory and swap, and a fork that would copy one. It
 * does not know of the silos, so paged memory is mapped with MAP_NORESERVE, which mprotect and mremap keep.
 */
#ifndef RUM_PRELOAD_OVERCOMMIT_H
#define RUM_PRELOAD_OVERCOMMIT_H

#include <stddef.h>

/* The flag to add to a paged mapping, or 0. */
int overcommit_flag(size_t length, int protection);

/* brk(2), given the current break. A large heap gets that flag too. */
size_t overcommit_brk(size_t current, size_t wanted);

/* Returns the result of a call that needed memory. If strict overcommit refused it, that is reported once. */
long overcommit_explain(long result);

#endif
