/*
 * fork. The kernel shares the resident pages with the child, and the pager those at the silos. The kernel does not pass
 * the userfaultfd on, so the child joins the pager before it touches anything else.
 */
#ifndef RUM_PRELOAD_FORK_H
#define RUM_PRELOAD_FORK_H

#include <stdint.h>
#include <sys/types.h>

struct forking {
    uint64_t signals;
    long ticket; /* the child's */
    int socket;  /* the child's, or negative */
    long huge;   /* PR_GET_THP_DISABLE, while huge pages are off for the fork; otherwise -1 */
    int evicted; /* whether the child needs the pager for its memory */
    int shares_files; /* set by the caller after a fork with CLONE_FILES: only the child closes the socket */
};

/* Returns 0 if the child would lack some of its memory. Otherwise call one of the next two. */
int fork_begin(struct forking *forking);
void fork_end_in_parent(const struct forking *forking);
void fork_end_in_child(const struct forking *forking);

/* The same for a fork by the C library, whose child also touches its thread's data. It sets errno. */
int fork_begin_in_library(struct forking *forking);

/* The C library's _Fork between those. fork calls it when it holds all of its locks, and before it uses the heap. */
pid_t fork_guarded(void);
extern pid_t (*fork_unguarded)(void);

#endif
