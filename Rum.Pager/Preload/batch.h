/* Takes the pages of a batch away from the program, and installs others in their physical pages. Runs on the mover. */
#ifndef RUM_PRELOAD_BATCH_H
#define RUM_PRELOAD_BATCH_H

#include "protocol.h"

enum { SPARE_PAGES = 384, STAGING_PAGES = SPARE_PAGES + BATCH_PAGES };

struct batch_tools {
    struct control *control;
    char *staging; /* STAGING_PAGES of private memory, with the spare pages at its front */
    uint32_t spares;
    uint32_t cleared; /* so many of the last spare pages hold zeros */
    int clears;       /* the last install was of zeros */
    int faults;
    int memory; /* /proc/self/mem, which reads pages of any protection; negative after a change of user */
    int moves, filtered;
};

/* Moves what can be moved. Returns whether other pages need batch_copy. */
int batch_move(struct batch_tools *tools);

/* Whether there are enough spare pages for the next install. Otherwise the kernel must allocate new ones. */
int batch_has_spares(const struct batch_tools *tools);

/* Carries out the next install. The pager does what is left of it. */
void batch_install(struct batch_tools *tools);

/* Frees the spare pages that the pager has no use for. */
void batch_trim(struct batch_tools *tools);

/* Write-protects and copies those, and then drops them. Both need the lock on the mappings. */
void batch_copy(const struct batch_tools *tools);
void batch_drop(const struct batch_tools *tools);

/* Instead of these two: leaves them for a later batch. */
void batch_postpone(const struct batch_tools *tools);

#endif
