/*
 * Takes the pages of a batch away from the program. Runs on the mover. A physical page that the program has had is
 * never written or reused, because a socket or a pipe may still refer to it.
 */
#ifndef RUM_PRELOAD_BATCH_H
#define RUM_PRELOAD_BATCH_H

#include "protocol.h"

/* An outcome that the pager never sees: the page has not been dealt with yet. */
enum { PAGE_PENDING = PAGE_COPIED + 1 };

struct batch_tools {
    struct control *control;
    char *staging;         /* BATCH_PAGES of private memory */
    _Atomic uint64_t kept; /* a page that never leaves */
    int faults;
    int memory, pagemap; /* of /proc/self; negative after a change of user */
    int moves, filtered;
};

/* Moves the pending pages, except those that have to be copied. Returns 0 if it had to stop early. */
int batch_move(const struct batch_tools *tools);

/* Leaves markers in place of a run that has just been taken away. Needs the gate. */
void batch_mark(const struct batch_tools *tools, uint32_t first, uint32_t count);

/* How many pages from the first on are neighbours with the same outcome. */
uint32_t batch_run_at(const struct control *control, uint32_t first);

#endif
