/*
 * The mover: RUM's only thread in a program. The pager is another process and cannot take pages out of this one, so
 * the mover does that for it. The C library does not know the thread, and it ends the process when the program's own
 * threads have ended. It blocks all signals, no tracer follows it, and its file descriptors are in a table of its own.
 */
#ifndef RUM_PRELOAD_MOVER_H
#define RUM_PRELOAD_MOVER_H

#include "protocol.h"

/*
 * Signals must be blocked. socket: one that the parent has prepared for its child, or -1. evicted: whether that parent
 * has had remote pages. Returns NULL, or why not.
 */
const char *mover_start(int socket, int evicted);

/* NULL while there is no mover or no pager. */
struct control *mover_control(void);

/* Has a request carried out, and waits for that. Needs the lock on the mappings. */
void mover_request(uint32_t request);

/* Has the mover exit, unless a page has ever left. Returns whether there is none now. Needs the lock too. */
int mover_stop(void);

/* For the word that the kernel clears when a thread exits (set_tid_address(2)), without waiting for its page. */
void mover_keep_local(uintptr_t address);

/* Records some of the IO_ flags before the process acts on them, whether or not it has joined. */
void mover_note_io(uint32_t kinds);

/* In a forked child, which has neither the thread nor its memory. */
void mover_forget(void);

#endif
