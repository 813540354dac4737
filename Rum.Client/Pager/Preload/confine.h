#ifndef RUM_PRELOAD_CONFINE_H
#define RUM_PRELOAD_CONFINE_H

/*
 * Restricts the calling thread to the mover's system calls. The C library does not know that thread, so it stays root
 * when the program gives that up, in memory that the program can write.
 */
void confine_mover(void);

#endif
