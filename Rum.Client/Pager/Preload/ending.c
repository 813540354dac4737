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

static int is_first(void) { return settings.first == KERNEL(getpid, 0); }

/* A process may have reached its peak since the pager's last look. */
static void summarize(void)
{
    if (mover_control() == NULL) return;
    uint64_t signals = lock_take();
    mover_request(is_first() ? REQUEST_STATISTICS : REQUEST_PEAK);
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
    if (settings.summarizes) summarize();
    if (settings.ends_container && is_first()) release_capacity(mover_control());
}

void ending_note_exec(int is_under_way)
{
    struct control *control = mover_control();
    if (settings.summarizes && control != NULL && is_first()) control->executes = (uint32_t)is_under_way;
}
