#define _GNU_SOURCE
#include "helper.h"

#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cpus.h"
#include "kernel.h"
#include "maps.h"
#include "settings.h"
#include "witness.h"

enum { TRIES = 1000, STACK_BYTES = 4096, UNTRACED_VFORK = CLONE_VM | CLONE_VFORK | CLONE_UNTRACED };

struct start {
    helper_function *become;
    int descriptor;
    const char *hidden;
};

void helper_name(struct helper *helper, const char *prefix)
{
    helper->owner = (uid_t)KERNEL(geteuid, 0);
    helper->address.sun_family = AF_UNIX;
    char *end = stpcpy(stpcpy(helper->address.sun_path + 1, prefix), settings.job);
    *end++ = '/';
    for (int shift = 28; shift >= 0; shift -= 4) *end++ = "0123456789abcdef"[helper->owner >> shift & 15];
    helper->address_bytes = (socklen_t)(end - (char *)&helper->address);
}

void helper_detach(int descriptor, int keeps_stderr)
{
    KERNEL(setsid, 0);
    cpus_widen(settings.first);
    KERNEL(dup2, descriptor, LISTENER);
    KERNEL(fcntl, LISTENER, F_SETFD, 0);
    KERNEL(close_range, LISTENER + 1, ~0u, 0);
    for (int standard = 0; standard < LISTENER; standard++) {
        if (standard == STDERR_FILENO && keeps_stderr && KERNEL(fcntl, standard, F_GETFD) == 0) continue;
        KERNEL(close, standard);
        KERNEL(open, "/dev/null", O_RDWR);
    }
}

/* By way of a process that exits at once. */
static int orphan(void *argument)
{
    _Alignas(16) char stack[STACK_BYTES];
    struct start *start = argument;
    if (start->hidden != NULL && (KERNEL(unshare, CLONE_NEWNS) != 0 || KERNEL(umount2, start->hidden, MNT_DETACH) != 0))
        return 1;
    return kernel_clone(UNTRACED_VFORK, stack + sizeof stack, start->become, &start->descriptor) < 0;
}

static int drop_copy(const struct mapping *mapping, void *stack)
{
    if (mapping->inode == 0 && (uintptr_t)stack - mapping->start >= mapping->end - mapping->start)
        KERNEL(madvise, mapping->start, mapping->end - mapping->start, MADV_DONTNEED);
    return 0;
}

/* A process that adopts orphans, as a container's first does, needs a lasting child whose exit raises no signal. */
static int keep(void *start)
{
    orphan(start);
    KERNEL(close_range, 0, ~0u, 0);
    maps_visit(drop_copy, start);
    KERNEL(wait4, -1, NULL, __WALL, NULL);
    return 0;
}

static int adopts_orphans(void)
{
    int adopts = 0;
    KERNEL(prctl, PR_GET_CHILD_SUBREAPER, &adopts);
    return adopts || KERNEL(getpid, 0) == 1;
}

void helper_start(helper_function *become, int descriptor, const char *hidden)
{
    _Alignas(16) char stack[2 * STACK_BYTES];
    struct start start = {become, descriptor, hidden};
    long child = 0;
    if (adopts_orphans()) {
        witness_pause();
        kernel_clone(CLONE_UNTRACED, stack + sizeof stack, keep, &start);
        witness_resume();
    } else child = kernel_clone(UNTRACED_VFORK, stack + sizeof stack, orphan, &start);
    if (child > 0) KERNEL(wait4, child, NULL, __WALL, NULL);
}

static int new_socket(void) { return (int)KERNEL(socket, AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0); }

/* Of several processes that find no helper, the one that binds the address starts it. */
static int listen_and_start(struct helper *helper, helper_function *become)
{
    int listener = new_socket();
    if (listener < 0) return listener;
    long result = KERNEL(bind, listener, &helper->address, helper->address_bytes);
    if (result == 0) result = KERNEL(listen, listener, SOMAXCONN);
    int socket = result == 0 ? helper_connect(helper) : (int)result;
    if (socket >= 0) helper_start(become, listener, NULL);
    helper->was_started = socket >= 0;
    KERNEL(close, listener);
    return socket;
}

int helper_connect(const struct helper *helper)
{
    struct ucred peer = {0};
    socklen_t bytes = sizeof peer;
    int socket = new_socket();
    if (socket < 0) return socket;
    long result = KERNEL(connect, socket, &helper->address, helper->address_bytes);
    if (result == 0) result = KERNEL(getsockopt, socket, SOL_SOCKET, SO_PEERCRED, &peer, &bytes);
    if (result == 0 && peer.uid == helper->owner) return socket;
    KERNEL(close, socket);
    return result == 0 ? -EACCES : (int)result;
}

int helper_open(struct helper *helper, helper_function *become)
{
    static const struct timespec pause = {0, 1000000};
    for (int i = 0; i < TRIES; i++) {
        int socket = helper_connect(helper);
        if (socket == -ECONNREFUSED) socket = listen_and_start(helper, become);
        if (socket != -EADDRINUSE) return socket;
        KERNEL(nanosleep, &pause, NULL);
    }
    return -EADDRINUSE;
}
