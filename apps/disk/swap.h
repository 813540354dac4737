/* rum swap on and off. Both exit with a message if they fail. */
#ifndef RUM_DISK_SWAP_H
#define RUM_DISK_SWAP_H

#include <stdint.h>

/* Starts the swap server in the background, and returns when the kernel swaps to it. */
void swap_on(uint64_t bytes, unsigned flags, int priority);

/* Has the kernel read all pages back, and returns when the server has exited. */
void swap_off(void);

#endif
