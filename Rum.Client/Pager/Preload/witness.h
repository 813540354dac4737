/*
 * Notices a fork that this library did not see, to explain the end of its child (program_code.h). The kernel reports
 * forks only to a privileged userfaultfd, but it records who inherits a System V shared memory segment.
 */
#ifndef RUM_PRELOAD_WITNESS_H
#define RUM_PRELOAD_WITNESS_H

#define WITNESS_WHAT "the program forked by a direct system call, and that child was killed: "
#define WITNESS_WHY "it could not reach its remote memory; fork through the C library, or use rum swap"

/* When the process joins the pager. */
void witness_begin(void);

/* From now on forks matter, because pages are leaving. */
void witness_arm(void);

/* Around a fork that is taken care of. */
void witness_pause(void);
void witness_resume(void);

/* True once at most. */
int witness_saw_fork(void);

/* Reports that on stderr, before the process exits or runs another program. */
void witness_report(void);

#endif
