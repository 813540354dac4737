/* Messages on stderr, without the C library's locks or memory. */
#ifndef RUM_PRELOAD_REPORT_H
#define RUM_PRELOAD_REPORT_H

/* Writes "rum: ", both texts and a newline. */
void report(int file, const char *what, const char *why);

/* The same on stderr, followed by a program's name and the id of this process. */
void report_about(const char *program, const char *what, const char *why);
void report_own(const char *what, const char *why);

#endif
