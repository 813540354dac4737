/*
 * The lock on the process's mappings. The kernel queues userfaultfd events after it has released its own lock, so
 * without this one the pager could learn of two changes in the wrong order.
 */
#ifndef RUM_PRELOAD_LOCK_H
#define RUM_PRELOAD_LOCK_H

#include <stdint.h>

/* Blocks signals, whose handlers may map memory too, and returns the previous signal mask. */
uint64_t lock_take(void);
void lock_release(uint64_t signals);

/* For the mover, which takes no signals and must not wait. */
int lock_try(void);
void lock_end_try(void);

#endif
