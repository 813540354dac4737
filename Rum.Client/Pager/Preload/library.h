/* This library's own image in memory. */
#ifndef RUM_PRELOAD_LIBRARY_H
#define RUM_PRELOAD_LIBRARY_H

#include <sys/mman.h>

#include "kernel.h"

#define FROM_LINKER __attribute__((visibility("hidden")))

extern char __ehdr_start[] FROM_LINKER;
extern char __bss_start[] FROM_LINKER;
extern char _end[] FROM_LINKER;

/* The mover uses the library's variables. */
static inline void library_keep_local(void)
{
    uintptr_t variables = (uintptr_t)__bss_start & -(uintptr_t)PAGE;
    KERNEL(madvise, variables, (uintptr_t)_end - variables, MADV_RANDOM);
}

#endif
