/*
 * Searches the program's code for system calls that bypass this library, where the kernel leaves no other way to learn
 * of them: reads, if it does not tell which pages they write to, and changes of mappings, if it has no markers.
 */
#ifndef RUM_PRELOAD_OWN_CALLS_H
#define RUM_PRELOAD_OWN_CALLS_H

#include "protocol.h"

/* Records in the IO_ flags what the code that is new contains. Runs on the mover. memory: its /proc/self/mem. */
void own_calls_search(struct control *control, int memory);

#endif
