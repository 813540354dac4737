/* The process's own mappings, read without the C library. */
#ifndef RUM_PRELOAD_MAPS_H
#define RUM_PRELOAD_MAPS_H

#include <stdint.h>

struct mapping {
    uintptr_t start, end;
    uint64_t inode; /* 0: it has no file */
    uint64_t major; /* of the file's device; 0 for a file system without one, such as tmpfs */
    int is_shared;
};

/* Visits them in ascending order, until the visitor returns something other than 0. Returns that, or 0. */
int maps_visit(int (*visitor)(const struct mapping *, void *), void *argument);

#endif
