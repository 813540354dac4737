/* The mover's side of the gate, which protocol.h explains. */
#ifndef RUM_PRELOAD_GATE_H
#define RUM_PRELOAD_GATE_H

#include "kernel.h"
#include "protocol.h"

/* Returns 0 if the mappings have changed, or if the pager takes long to read its messages. */
static inline int gate_enter(struct control *control)
{
    enum { TRIES = 400 };
    for (int tries = 0; tries < TRIES; tries++) {
        uint32_t gate = 0;
        if (atomic_compare_exchange_strong(&control->gate, &gate, GATE_MOVER)) return 1;
        if (gate & GATE_CLOSED) break;
        __builtin_ia32_pause();
    }
    return 0;
}

/* The same, but it sleeps until the pager has read them. The pager may need this CPU for that. */
static inline int gate_await(struct control *control)
{
    for (uint32_t gate = control->gate; !(gate & GATE_CLOSED); gate = control->gate) {
        uint32_t next = gate == 0 ? GATE_MOVER : gate | GATE_AWAITED;
        if (!atomic_compare_exchange_strong(&control->gate, &gate, next)) continue;
        if (next == GATE_MOVER) return 1;
        if (futex_wait(&control->gate, next) == -ETIMEDOUT) break;
    }
    return 0;
}

static inline void gate_leave(struct control *control) { atomic_fetch_and(&control->gate, ~(uint32_t)GATE_MOVER); }

#endif
