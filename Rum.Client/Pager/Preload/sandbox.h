/* The ways in which a process confines itself that can cut it off from remote memory. users.c has the others. */
#ifndef RUM_PRELOAD_SANDBOX_H
#define RUM_PRELOAD_SANDBOX_H

/* Why a process could not join or fork: a confinement if it is in one, and otherwise the given symptom. */
const char *sandbox_explain(const char *symptom);

/* Whether the program has installed a seccomp filter, so that calls which are not essential are left out. */
int sandbox_has_filter(void);

/* Whether a system call needs a process with a single thread, or restricts the calls of this library. */
int sandbox_excludes_mover(long number, const long *arguments);

/* Warns before a system call that installs a filter. */
void sandbox_announce(long number, const long *arguments);

/* A system call with six arguments, and a warning if it confines the process. The result is that of kernel.h. */
long sandbox_call(long number, const long *arguments);

#endif
