/*
 * Where the system calls arrive that sites.h has redirected. They may come from a goroutine's small stack, so the work
 * is done on a stack of this library, with signals blocked. It uses no thread-local storage and no vector register.
 */
#ifndef RUM_PRELOAD_HOOKS_H
#define RUM_PRELOAD_HOOKS_H

/* By the lowest byte of a call's number: whether it must go to hooks_entry now. */
extern unsigned char hooks_active[256];

/* Is jumped to with the registers of a system call, and in r11 the address of its syscall instruction. */
void hooks_entry(void);

/* Whether a call may ever have to go there. */
int hooks_concern(long number);

/* Activates the hooks. Returns 0 if there is no memory for their stacks. */
int hooks_begin(void);

#endif
