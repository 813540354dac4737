/* How C functions of librum.so enter managed code. */
#ifndef RUM_NATIVE_ENTRY_H
#define RUM_NATIVE_ENTRY_H

#include "fault.h"

/* A call into managed code. A signal handler that interrupts it finds rum_inside set and enters none. */
#define MANAGED(call)                   \
    __extension__({                     \
        rum_inside++;                   \
        __auto_type result_ = (call);   \
        rum_inside--;                   \
        result_;                        \
    })

/* Keeps a code and words as the calling thread's last error; returns the code. */
int rum_fail(int code, const char *words);

/*
 * Arguments are copied before managed code sees them, and results after it: they may stand in remote memory, and a
 * fault inside managed code would keep the collector waiting for the pager, which waits for the collector.
 */
char *rum_local_copy(const char *text);

/*
 * Whether managed code may be entered: not in a forked child, whose other threads are gone with the locks that they
 * held.
 */
int rum_refused(void);

#endif
