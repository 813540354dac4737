/* How the mover hands work to the pager, whose socket it has, and waits for it. */
#ifndef RUM_PRELOAD_TURNS_H
#define RUM_PRELOAD_TURNS_H

#include <poll.h>

#include "kernel.h"
#include "protocol.h"

static inline void turns_notify(int pager)
{
    static const struct message look = {PROTOCOL_VERSION, MESSAGE_LOOK, 0};
    KERNEL(write, pager, &look, sizeof look);
}

static inline void turns_report(int pager, struct control *control)
{
    if (atomic_exchange(&control->pager_sleeps, 0)) turns_notify(pager);
}

/* Sleeps while a word has a value, for some milliseconds at most. Returns 0 if the pager is gone. */
static inline int turns_await(int pager, _Atomic uint32_t *word, uint32_t value, long ms)
{
    struct pollfd hangup = {.fd = pager};
    return futex_wait_ms(word, value, ms) != -ETIMEDOUT || KERNEL(poll, &hangup, 1, 0) != 1;
}

#endif
