/* The exit of a process, and with the first one that of its job. */
#ifndef RUM_PRELOAD_ENDING_H
#define RUM_PRELOAD_ENDING_H

/* Call it right before exit_group. */
void ending_prepare(void);

/* Before an exit or an exec: reports the direct system calls that may have caused wrong results. */
void ending_warn(void);

/* Before an exec, and after one that has failed. The pager could not tell an exec from a kill otherwise. */
void ending_note_exec(int is_under_way);

#endif
