/*
 * The watchdog's part of IdleClass.cs. It is C because a collection of the runtime may wait for the very pager
 * that starves, and stops all managed code meanwhile.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "host.h"

/* With so many faults in a tick the pager doesn't starve; after so many ticks without any the program has no need. */
enum { TICK_MS = 2, FAULTS_PER_TICK = 8, QUIET_TICKS_MAX = 4 };

/* A pager that runs has ended a fault by then. */
static const struct timespec Grace = {.tv_nsec = 200000};

static int set_class(int thread, int policy) { return sched_setscheduler(thread, policy, &(struct sched_param){0}); }

static int64_t faults_of(const struct rum_idle_watch *watch)
{
    return __atomic_load_n(&watch->faults, __ATOMIC_RELAXED);
}

/* The kernel's file about each userfaultfd, which counts who waits. */
struct infos {
    int count, files[RUM_LANES_MAX];
};

/* Where a file can't be read, somebody may wait. */
static int is_waited_for(const struct infos *infos)
{
    for (int i = 0; i < infos->count; i++) {
        char text[256] = "";
        if (pread(infos->files[i], text, sizeof text - 1, 0) <= 0 || strstr(text, "total:\t0\n") == NULL) return 1;
    }
    return 0;
}

static int starves(const struct rum_idle_watch *watch, const struct infos *infos)
{
    int64_t before = faults_of(watch);
    if (!is_waited_for(infos)) return 0;
    nanosleep(&Grace, NULL);
    return faults_of(watch) == before && is_waited_for(infos);
}

static void watch_while_it_serves(const struct rum_idle_watch *watch)
{
    struct infos infos = {.count = watch->lanes};
    for (int i = 0; i < infos.count; i++) {
        char path[64];
        snprintf(path, sizeof path, "/proc/thread-self/fdinfo/%d", watch->uffds[i]);
        infos.files[i] = open(path, O_RDONLY | O_CLOEXEC);
    }
    struct pollfd call = {.fd = watch->call, .events = POLLIN};
    for (int quiet = 0; quiet < QUIET_TICKS_MAX;) {
        int64_t before = faults_of(watch);
        if (poll(&call, 1, TICK_MS) != 0) break;
        int64_t taken = faults_of(watch) - before;
        if (taken < FAULTS_PER_TICK && starves(watch, &infos)) break;
        quiet = taken == 0 ? quiet + 1 : 0;
    }
    for (int i = 0; i < infos.count; i++)
        if (infos.files[i] >= 0) close(infos.files[i]);
}

int rum_watch_idle(struct rum_idle_watch *watch)
{
    /* Who gave the program another class meant it. */
    int pager = watch->pager, entered = sched_getscheduler(pager) == SCHED_OTHER && set_class(pager, SCHED_IDLE) == 0;
    if (entered) watch_while_it_serves(watch);
    /* First, so that a pager which pins itself just now sees it afterwards, or is unpinned here. */
    __atomic_store_n(&watch->on, 0, __ATOMIC_SEQ_CST);
    /* setuid changes one thread after the other, so for a moment the pager is another user's. */
    if (sched_setaffinity(pager, sizeof watch->cpus, (const cpu_set_t *)watch->cpus) != 0 && errno == EPERM)
        return RUM_IDLE_STRANDED;
    return !entered ? RUM_IDLE_REFUSED : set_class(pager, SCHED_OTHER) == 0 ? RUM_IDLE_LEFT : RUM_IDLE_STRANDED;
}
