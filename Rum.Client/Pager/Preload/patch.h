/*
 * glibc's malloc, pthread_create and fork call mmap, brk and _Fork directly, where preloading does not see it. So the
 * code of these functions is redirected in this process's copy of the C library.
 */
#ifndef RUM_PRELOAD_PATCH_H
#define RUM_PRELOAD_PATCH_H

int patch_finds_glibc(void);

/* Returns NULL, or why nothing can be paged. */
const char *patch_library(void);

#endif
