/* The exit of a job's first process. */
#ifndef RUM_PRELOAD_ENDING_H
#define RUM_PRELOAD_ENDING_H

/* Call it right before exit_group. */
void ending_prepare(void);

/* Before an exit or an exec: reports the direct system calls that may have caused wrong results. */
void ending_warn(void);

#endif
