/* A session that a program's heap is in, too: share.c. */
#ifndef RUM_NATIVE_SHARE_H
#define RUM_NATIVE_SHARE_H

#include <stddef.h>
#include <stdint.h>

/* Where anonymous memory lies. */
struct rum_space {
    uintptr_t start;
    uint64_t bytes;
};

int rum_client_share(struct rum_space *heap);
char *rum_client_figures(void); /* the statistics as text, to be freed; NULL: there are none */

/* The program's own rum_init: 1: there is a session for it. */
int rum_share_begin(void);

/*
 * Its own rum_end. 1: the session goes on without it; 0: it is the program's alone; -1: the program hasn't begun one.
 */
int rum_share_end(void);

#endif
