/*
 * Eviction without UFFDIO_MOVE: before Linux 6.8, and for read-only or executable memory. Runs on the mover, with the
 * lock on the mappings.
 *
 * MADV_DONTNEED cannot drop a page safely. It acts after the pager has read its event, and so after the program's own
 * calls have returned. mremap acts before its event, and destroys nothing. So each run of pages is remapped to a
 * landing area and copied from there. The pager's side is CopiedRuns.cs.
 */
#ifndef RUM_PRELOAD_COPYING_H
#define RUM_PRELOAD_COPYING_H

#include "batch.h"

/* Write-protects the pending pages, so that the kernel cannot start to read into them. This needs no lock. */
void copying_protect(const struct batch_tools *tools);

/* Takes them away, until the program changes its mappings. */
void copying_take(const struct batch_tools *tools);

#endif
