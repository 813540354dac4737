/*
 * Which chunks of this process's disk are holes, and which are preallocated. Any thread may call these functions.
 * Before allocation_open, which swap never calls, changes are not tracked. Errors are RUM's codes.
 */
#ifndef RUM_DISK_ALLOCATION_H
#define RUM_DISK_ALLOCATION_H

#include <stdbool.h>

#include "../../include/rum.h"
#include "label.h"

void allocation_open(uint64_t disk_bytes, const struct allocation_map *stored);

/* Every write lies between these two. The second never blocks, and is also due if the first fails. */
int allocation_begin_write(rum_file *volume, uint64_t offset, uint32_t length);
void allocation_end_write(uint64_t offset, uint32_t length);

/* Zeroes a range and frees its memory. */
int allocation_discard(rum_file *volume, uint64_t offset, uint32_t length);

/* Zeroes a range and stores its pages, so that later writes there need no further capacity. */
int allocation_preallocate(rum_file *volume, uint64_t offset, uint32_t length);

/* Never blocks. */
int allocation_is_preallocated(uint64_t offset);

/* The length of the hole, or of the data, at the start of a range that is not empty. */
uint32_t allocation_run(uint64_t offset, uint32_t length, bool *hole);

#endif
