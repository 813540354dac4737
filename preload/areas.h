/* Anonymous private mappings as remote memory (rum run --mmap): which there are. Any thread. */
#ifndef RUM_PRELOAD_AREAS_H
#define RUM_PRELOAD_AREAS_H

#include <stddef.h>

/*
 * Whether an address of remote memory, or of a child's copy of it, is in one: what another allocator made of that is
 * its own business.
 */
int areas_hold(const void *pointer);

/* NULL: it has to be a mapping of the kernel's. */
void *areas_map(size_t length);

/* Counts a range as mapped again, before MAP_FIXED on it. 0: it does not lie within one area. */
int areas_claim(char *start, size_t length);

/*
 * Unmaps a range of an area or of a block from malloc. An area goes back to the heap with its last page, unless a
 * mapping of the kernel has been in it.
 */
void areas_unmap(char *start, size_t length);

/* Makes a range that a local mapping has left inaccessible, and keeps the kernel from using its addresses. */
void areas_reserve(char *start, size_t length);

#endif
