/*
 * Guards (MADV_GUARD_INSTALL, Linux 6.13) discard pages without an event. The page map shows one like a page in swap
 * that is not write-protected.
 */
#ifndef RUM_PRELOAD_GUARDS_H
#define RUM_PRELOAD_GUARDS_H

#include <stddef.h>
#include <stdint.h>

enum { GUARD_INSTALL = 102 };

/* How many pages of a range may be guards, as far as the page map can be read. */
size_t guards_count(long pagemap, uintptr_t start, size_t pages);

/* Whether there is one at each page of a range. */
int guards_cover(uintptr_t start, size_t bytes);

#endif
