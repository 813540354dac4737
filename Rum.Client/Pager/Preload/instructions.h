/*
 * Recognizes the x86-64 code that leads to a system call: an instruction that loads the call's number, followed only by
 * moves into registers. That instruction is long enough to be replaced by a jump, and the moves run at any address.
 */
#ifndef RUM_PRELOAD_INSTRUCTIONS_H
#define RUM_PRELOAD_INSTRUCTIONS_H

#include <stddef.h>

/* The number of a call in a general wrapper, such as syscall(2). */
enum { ANY_CALL = -1, NO_CALL = -2, LEAD_BYTES_MAX = 48 };

struct lead {
    long number;
    int allocates; /* the call can give the program memory */
    size_t bytes;
    unsigned char code[LEAD_BYTES_MAX]; /* has the same effect */
};

/* Whether the code at start leads to the syscall instruction at site, which is at most LEAD_BYTES_MAX further. */
int instructions_lead(const unsigned char *start, const unsigned char *site, struct lead *lead);

/* The number of that call, or NO_CALL. It also accepts code that cannot be redirected. */
long instructions_number(const unsigned char *start, const unsigned char *site);

#endif
