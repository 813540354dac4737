/* Takes the pages of a batch away from the program. Runs on the mover. */
#ifndef RUM_PRELOAD_BATCH_H
#define RUM_PRELOAD_BATCH_H

#include "protocol.h"

struct batch_tools {
    struct control *control;
    char *staging; /* BATCH_PAGES of private memory */
    int faults;
    int memory; /* /proc/self/mem, which reads pages of any protection; negative after a change of user */
    int moves, filtered;
};

/* Moves what can be moved. Returns whether other pages need batch_copy. */
int batch_move(const struct batch_tools *tools);

/* Write-protects and copies those, and then drops them. Both need the lock on the mappings. */
void batch_copy(const struct batch_tools *tools);
void batch_drop(const struct batch_tools *tools);

/* Instead of these two: leaves them for a later batch. */
void batch_postpone(const struct batch_tools *tools);

#endif
