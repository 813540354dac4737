/* Keeps the programs that a process starts in the job, or says why one leaves it. Safe after vfork. */
#ifndef RUM_PRELOAD_EXEC_H
#define RUM_PRELOAD_EXEC_H

/* The part of execve that needs much stack. Its result goes to exec_finish, which returns as kernel.h does. */
long exec_prepare(const char *path, char *const environment[]);
long exec_finish(long prepared, const char *path, char *const words[], char *const environment[]);

#endif
