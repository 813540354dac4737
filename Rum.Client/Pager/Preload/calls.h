/* System calls by their number, for syscall(2) and for programs that make them without glibc. */
#ifndef RUM_PRELOAD_CALLS_H
#define RUM_PRELOAD_CALLS_H

/* Whether a call makes a process that goes on in a copy of the caller's stack. */
int calls_is_fork(long number, const long *arguments);

/* Whether it makes one with a copy of the memory, on whichever stack. */
int calls_copies_memory(long number, const long *arguments);

int calls_is_read(long number);

/* Makes a call with six arguments, and keeps the pager informed. The result is that of kernel.h. */
long calls_make(long number, const long *arguments);

#endif
