/* Recognizes anonymous memory where a call's flags do not show it. */
#ifndef RUM_PRELOAD_ANONYMOUS_H
#define RUM_PRELOAD_ANONYMOUS_H

#include <stdint.h>

/* Whether a private mapping of this file is anonymous memory. */
int anonymous_file(int file);

/* Whether a whole range is mapped, and without a file. Reads /proc, so it is slow. */
int anonymous_range(uintptr_t start, uintptr_t end);

#endif
