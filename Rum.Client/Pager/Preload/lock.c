#include "lock.h"

#include <stdatomic.h>

#include "kernel.h"

enum { FREE, TAKEN, CONTENDED };

static _Atomic uint32_t state;

int lock_try(void)
{
    uint32_t expected = FREE;
    return atomic_compare_exchange_strong(&state, &expected, TAKEN);
}

void lock_end_try(void)
{
    if (atomic_exchange(&state, FREE) == CONTENDED) KERNEL(futex, &state, FUTEX_WAKE, 1);
}

uint64_t lock_take(void)
{
    uint64_t before = set_signal_mask(UINT64_MAX);
    if (!lock_try())
        while (atomic_exchange(&state, CONTENDED) != FREE) futex_wait(&state, CONTENDED);
    return before;
}

void lock_release(uint64_t signals)
{
    lock_end_try();
    set_signal_mask(signals);
}
