/* The start of a static program under rum run. Nothing that is reached from here may call the C library. */
#ifndef RUM_PRELOAD_START_STATIC_H
#define RUM_PRELOAD_START_STATIC_H

#include <elf.h>

#include "library.h"

/* stack, entry: as exec has set them. path: of this library. helper: the process that has mapped it. */
_Noreturn void start_static(long *stack, uintptr_t entry, const char *path, long helper);

#endif
