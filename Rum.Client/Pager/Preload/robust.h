#ifndef RUM_PRELOAD_ROBUST_H
#define RUM_PRELOAD_ROBUST_H

/* Marks the robust mutexes that this thread holds as abandoned, right before it exits. */
void robust_abandon_mutexes(void);

#endif
