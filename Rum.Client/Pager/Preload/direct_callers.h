/* The parts of a dynamic program that make their system calls without glibc: musl, and Go's runtime. */
#ifndef RUM_PRELOAD_DIRECT_CALLERS_H
#define RUM_PRELOAD_DIRECT_CALLERS_H

/* Returns NULL, or why nothing can be paged. */
const char *direct_callers_redirect(void);

#endif
