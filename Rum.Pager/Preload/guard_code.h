/* Looks for code that may install a guard by a system call of its own. */
#ifndef RUM_PRELOAD_GUARD_CODE_H
#define RUM_PRELOAD_GUARD_CODE_H

#include <stdint.h>

/* Reads only the pages of a range that are mapped in, which are those that have run, and their neighbors. */
int guard_code_is_in(long memory, long pagemap, uintptr_t start, uintptr_t end);

#endif
