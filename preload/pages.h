/*
 * What the program has done to single pages of the remote address space. A page without a flag is remote memory. Any
 * thread may use these functions, on ranges that are its own. All addresses are page aligned.
 */
#ifndef RUM_PRELOAD_PAGES_H
#define RUM_PRELOAD_PAGES_H

#include <stddef.h>

enum {
    PAGE_UNMAPPED = 1,
    /* A mapping of the kernel has replaced it. It is never remote memory again, so the heap must not get it. */
    PAGE_LOCAL = 2,
};

/* Call it before pages_set. 0: there is no memory for the table. */
int pages_prepare(void);

void pages_set(const char *start, size_t length, int flags);

/* The length of the first run of pages whose flags agree under the mask; *flags: those flags. */
size_t pages_run(const char *start, size_t length, int mask, int *flags);

/* How many bytes of a range have a flag. */
size_t pages_count(const char *start, size_t length, int flag);

/* Whether any page was ever local. */
int pages_any_local(void);

#endif
