/*
 * librum.so as a guest in somebody's program: what host.c and its neighbours share with Session/Host.cs, which mirrors
 * this layout.
 */
#ifndef RUM_NATIVE_HOST_H
#define RUM_NATIVE_HOST_H

#include <stdint.h>

enum { RUM_LANES_MAX = 16 };

/* Mirrored by Common/IdleWatch.cs. */
struct rum_idle_watch {
    int64_t faults; /* the pager counts them */
    uint64_t cpus[16]; /* where it may run otherwise */
    int32_t pager, call, on; /* its thread; a descriptor that is readable when it wants to leave; 0 once it is to */
    int32_t lanes, uffds[RUM_LANES_MAX]; /* what it takes faults from */
};

enum { RUM_IDLE_LEFT, RUM_IDLE_REFUSED, RUM_IDLE_STRANDED };

/* Puts the pager into SCHED_IDLE, and brings it back as soon as it starves or no faults come. */
int rum_watch_idle(struct rum_idle_watch *watch);

struct rum_host {
    /* a thread that calls rum_managed_serve and starts others; 0, or an error number */
    int (*start)(int apart);
    void (*say)(const char *text, uint64_t bytes); /* to the program's stderr */
    void (*region)(uintptr_t start, uint64_t bytes); /* remote memory is here */
    /* a datagram to be sent when this process is gone */
    void (*farewell)(const void *frame, uint64_t bytes, const void *address, uint64_t address_bytes);
    char ***environment;
    /* calls a function of the program */
    void (*tell)(void (*function)(void *, int64_t, int), void *state, int64_t bytes, int error);
    int (*watch_idle)(struct rum_idle_watch *watch);
};

/*
 * Calls a function of the program that hears of an end; rum_telling: how many such calls are under way in this thread,
 * one within the other.
 */
void rum_tell(void (*function)(void *, int64_t, int), void *state, int64_t bytes, int error);
extern __thread int rum_telling __attribute__((tls_model("initial-exec"), visibility("hidden")));

void rum_host_region(uintptr_t start, uint64_t bytes);
void rum_host_farewell(const void *frame, uint64_t bytes, const void *address, uint64_t address_bytes);

/* In a child that was forked by a process that uses RUM. */
void rum_host_in_child(void);

/*
 * Before managed code is entered for the first time in this process: has its runtime begin in a thread of the library.
 * Any thread, any number of times. Returns 0, or an error number: the runtime cannot have its threads yet.
 */
int rum_host_begin(void);

/* Defined in Abi/HostExports.cs. */
void rum_managed_host(const struct rum_host *host);
void rum_managed_serve(int apart);

/* rum-pager has no program whose stderr it would borrow, and a seccomp filter may kill it for trying. */
extern int rum_host_is_pager;

#endif
