/* The steps in which the mover evicts a batch: checking for I/O, moving, and copying what cannot be moved. */
#ifndef RUM_PRELOAD_EVICTION_H
#define RUM_PRELOAD_EVICTION_H

#include "batch.h"

/* Gives each page its outcome. Returns 0 if the pager is gone. */
int eviction_run(const struct batch_tools *tools, int pager);

/* Pages are about to leave, so from now on the child of a fork that this library does not see must not run. */
void eviction_guard_forks(void);

#endif
