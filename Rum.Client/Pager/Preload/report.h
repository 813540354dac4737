/* Messages on stderr, without the C library's locks or memory. */
#ifndef RUM_PRELOAD_REPORT_H
#define RUM_PRELOAD_REPORT_H

#define STARTS_LOCALLY "a program starts without remote memory: "

/* Writes "rum: ", both texts and a newline. */
void report(int file, const char *what, const char *why);

/* The same on stderr, followed by a program's name and the id of its process. */
void report_about(const char *program, long process, const char *what, const char *why);
void report_own(const char *what, const char *why);

/* Ends a job that requires remote memory, and whose program cannot be paged. */
void report_and_exit(const char *program, const char *why);

void report_invalid(const char *variable, const char *value, const char *expected);

#endif
