#define _GNU_SOURCE
#include "ending.h"

#include <signal.h>

#include "connection.h"
#include "kernel.h"
#include "lock.h"
#include "mover.h"
#include "sandbox.h"
#include "settings.h"
#include "witness.h"

static void print_statistics(void)
{
    uint64_t signals = lock_take();
    mover_request(REQUEST_STATISTICS);
    lock_release(signals);
}

/* The kernel kills the pager when a container's first process exits: this one, or an init that waits for this one. */
static void release_capacity(const struct control *control)
{
    static const uint64_t all = UINT64_MAX;
    KERNEL(rt_sigprocmask, SIG_BLOCK, &all, NULL, sizeof all);
    connection_end(control == NULL ? 0 : control->secret);
}

void ending_warn(void)
{
    if (!sandbox_has_filter()) witness_report();
}

void ending_prepare(void)
{
    ending_warn();
    if ((settings.statistics || settings.ends_container) && settings.first == KERNEL(getpid, 0)) {
        if (settings.statistics && mover_control() != NULL) print_statistics();
        if (settings.ends_container) release_capacity(mover_control());
    }
}
