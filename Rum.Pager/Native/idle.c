/*
 * The watchdog's part of Paging/IdleClass.cs. It is C because a collection of the runtime may wait for the very pager
 * that starves, and stops all managed code meanwhile.
 */
#define _GNU_SOURCE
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

/* `info` is the kernel's file about the userfaultfd, which counts who waits. Where it can't be read, somebody may. */
static int is_waited_for(int info)
{
    char text[256] = "";
    return pread(info, text, sizeof text - 1, 0) <= 0 || strstr(text, "total:\t0\n") == NULL;
}

static int starves(const struct rum_idle_watch *watch, int info)
{
    int64_t before = faults_of(watch);
    if (!is_waited_for(info)) return 0;
    nanosleep(&Grace, NULL);
    return faults_of(watch) == before && is_waited_for(info);
}

static void watch_while_it_serves(const struct rum_idle_watch *watch)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/thread-self/fdinfo/%d", watch->uffd);
    int info = open(path, O_RDONLY | O_CLOEXEC);
    struct pollfd call = {.fd = watch->call, .events = POLLIN};
    for (int quiet = 0; quiet < QUIET_TICKS_MAX;) {
        int64_t before = faults_of(watch);
        if (poll(&call, 1, TICK_MS) != 0) break;
        int64_t taken = faults_of(watch) - before;
        if (taken < FAULTS_PER_TICK && starves(watch, info)) break;
        quiet = taken == 0 ? quiet + 1 : 0;
    }
    if (info >= 0) close(info);
}

int rum_watch_idle(struct rum_idle_watch *watch)
{
    /* Who gave the program another class meant it. */
    int pager = watch->pager, entered = sched_getscheduler(pager) == SCHED_OTHER && set_class(pager, SCHED_IDLE) == 0;
    if (entered) watch_while_it_serves(watch);
    /* First, so that a pager which pins itself just now sees it afterwards, or is unpinned here. */
    __atomic_store_n(&watch->on, 0, __ATOMIC_SEQ_CST);
    sched_setaffinity(pager, sizeof watch->cpus, (const cpu_set_t *)watch->cpus);
    return !entered ? RUM_IDLE_REFUSED : set_class(pager, SCHED_OTHER) == 0 ? RUM_IDLE_LEFT : RUM_IDLE_STRANDED;
}
