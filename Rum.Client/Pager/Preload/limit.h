#ifndef RUM_PRELOAD_LIMIT_H
#define RUM_PRELOAD_LIMIT_H

#include <stdint.h>

/* The smallest of the machine's memory, the limits of this process's cgroups, and RUM_RUN_MEMORY. */
uint64_t limit_bytes(void);

/* The same without memory.high and RUM_RUN_MEMORY. Runtimes choose their defaults by this. */
uint64_t limit_hard_bytes(void);

#endif
