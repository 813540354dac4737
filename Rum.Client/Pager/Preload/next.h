#ifndef RUM_PRELOAD_NEXT_H
#define RUM_PRELOAD_NEXT_H

#include <dlfcn.h>
#include <stddef.h>

/* Declares next, the definition of a function that this library hides. */
#define NEXT(name) \
    static __typeof__(name) *next; \
    if (next == NULL) next = (__typeof__(name) *)dlsym(RTLD_NEXT, #name)

#endif
