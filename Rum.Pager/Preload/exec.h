/* Says so when a process starts a program that will not load this library, and thereby leaves the job. */
#ifndef RUM_PRELOAD_EXEC_H
#define RUM_PRELOAD_EXEC_H

/* Replaces the C library's execve, which posix_spawn and the other exec functions call. Safe after vfork. */
int exec_execve(const char *path, char *const words[], char *const environment[]);

#endif
