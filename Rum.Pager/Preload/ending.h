/* The exit of a job's first process. */
#ifndef RUM_PRELOAD_ENDING_H
#define RUM_PRELOAD_ENDING_H

/* Replaces the C library's _exit, in which exit ends too. */
_Noreturn void ending_exit(int status);

#endif
