/*
 * Keeps from UFFDIO_MOVE the pages on which released kernels fail. They retry a pinned huge page for ever, and can
 * crash on a huge page that is migrating or on a page in the swap cache.
 */
#ifndef RUM_PRELOAD_MOVABLE_H
#define RUM_PRELOAD_MOVABLE_H

#include "batch.h"

/*
 * Addresses that were found movable, so that the runs of a block share one search. It holds while the moves succeed:
 * the kernel forms no huge page over a hole in a registered mapping.
 */
struct movable {
    uint64_t start, end;
    long gap_count;
    struct region {
        uint64_t start, end, kinds;
    } gaps[32]; /* the exceptions, which are mostly the markers of remote pages */
};

/*
 * Splits or swaps in the first of some pages if necessary. Returns how many from there on can be moved: 0 if the first
 * must stay. Needs the gate.
 */
uint32_t movable_pages(const struct batch_tools *tools, uint64_t address, uint32_t count, struct movable *known);

#endif
