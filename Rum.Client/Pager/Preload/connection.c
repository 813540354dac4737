#define _GNU_SOURCE
#include "connection.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "cpus.h"
#include "kernel.h"
#include "settings.h"

enum { TRIES = 1000, END_WAIT_MS = 3000 };
enum { STACK_BYTES = 4096, UNTRACED_VFORK = CLONE_VM | CLONE_VFORK | CLONE_UNTRACED };

/* In the abstract namespace, which needs no directory and no cleaning up. */
static struct sockaddr_un address;
static socklen_t address_bytes;
static uid_t owner;

static void choose_address(void)
{
    owner = (uid_t)KERNEL(geteuid, 0);
    address.sun_family = AF_UNIX;
    char *end = stpcpy(stpcpy(address.sun_path + 1, "rum-run/"), settings.job);
    *end++ = '/';
    for (int shift = 28; shift >= 0; shift -= 4) *end++ = "0123456789abcdef"[owner >> shift & 15];
    address_bytes = (socklen_t)(end - (char *)&address);
}

/* This library is also the pager's program (pager_main.c). The loader runs it, so it needs no execute permission. */
static int become_pager(void *listener)
{
    char *words[] = {"rum-pager", (char *)settings.path, NULL};
    KERNEL(setsid, 0);
    cpus_widen(settings.first);
    KERNEL(dup2, *(int *)listener, LISTENER);
    KERNEL(fcntl, LISTENER, F_SETFD, 0);
    KERNEL(close_range, LISTENER + 1, ~0u, 0);
    for (int standard = 0; standard < LISTENER; standard++) {
        KERNEL(close, standard);
        KERNEL(open, "/dev/null", O_RDWR);
    }
    KERNEL(execve, "/lib64/ld-linux-x86-64.so.2", words, settings.environment);
    return 1;
}

/* By way of a process that exits at once, so that the pager is no child for the program's wait to find. */
static int orphan_pager(void *listener)
{
    _Alignas(16) char stack[STACK_BYTES];
    return kernel_clone(UNTRACED_VFORK, stack + sizeof stack, become_pager, listener) < 0;
}

/* A process that adopts orphans, as a container's first does, needs a lasting child whose exit raises no signal. */
static int keep_pager(void *listener)
{
    orphan_pager(listener);
    KERNEL(close_range, 0, ~0u, 0);
    KERNEL(wait4, -1, NULL, __WALL, NULL);
    return 0;
}

static int adopts_orphans(void)
{
    int adopts = 0;
    KERNEL(prctl, PR_GET_CHILD_SUBREAPER, &adopts);
    return adopts || KERNEL(getpid, 0) == 1;
}

static int new_socket(void) { return (int)KERNEL(socket, AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0); }

/* Of several processes that find no pager, the one that binds the address starts it. */
static long start_pager(void)
{
    _Alignas(16) char stack[2 * STACK_BYTES];
    int listener = new_socket();
    if (listener < 0) return listener;
    long result = KERNEL(bind, listener, &address, address_bytes);
    if (result == 0) result = KERNEL(listen, listener, SOMAXCONN);
    int socket = result == 0 ? connection_reopen() : (int)result;
    if (socket >= 0 && adopts_orphans()) kernel_clone(CLONE_UNTRACED, stack + sizeof stack, keep_pager, &listener);
    else if (socket >= 0) result = kernel_clone(UNTRACED_VFORK, stack + sizeof stack, orphan_pager, &listener);
    if (result > 0) KERNEL(wait4, result, NULL, __WALL, NULL);
    KERNEL(close, listener);
    return socket;
}

int connection_reopen(void)
{
    struct ucred peer = {0};
    socklen_t bytes = sizeof peer;
    int socket = new_socket();
    if (socket < 0) return socket;
    long result = KERNEL(connect, socket, &address, address_bytes);
    if (result == 0) result = KERNEL(getsockopt, socket, SOL_SOCKET, SO_PEERCRED, &peer, &bytes);
    if (result == 0 && peer.uid == owner) return socket;
    KERNEL(close, socket);
    return result == 0 ? -EACCES : (int)result;
}

int connection_open(void)
{
    static const struct timespec pause = {0, 1000000};
    choose_address();
    for (int i = 0; i < TRIES; i++) {
        int socket = connection_reopen();
        if (socket == -ECONNREFUSED) socket = (int)start_pager();
        if (socket != -EADDRINUSE) return socket;
        KERNEL(nanosleep, &pause, NULL);
    }
    return -EADDRINUSE;
}

long connection_send(int socket, uint32_t kind, uint64_t argument, const int *files, int count)
{
    struct message content = {PROTOCOL_VERSION, kind, argument};
    struct iovec part = {&content, sizeof content};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(FILES * sizeof(int))];
    } passed = {.bytes = {0}};
    if (count > 0) {
        size_t bytes = (size_t)count * sizeof(int);
        passed.header =
            (struct cmsghdr){.cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS, .cmsg_len = CMSG_LEN(bytes)};
        memcpy(CMSG_DATA(&passed.header), files, bytes);
        message.msg_control = passed.bytes;
        message.msg_controllen = CMSG_SPACE(bytes);
    }
    return KERNEL(sendmsg, socket, &message, MSG_NOSIGNAL);
}

int connection_receive(int socket, struct reply *reply)
{
    long bytes;
    do bytes = KERNEL(read, socket, reply, sizeof *reply - 1);
    while (bytes == -EINTR);
    if (bytes < (long)sizeof reply->refused) return 0;
    ((char *)reply)[bytes] = 0;
    return 1;
}

int connection_ask(uint32_t kind, uint64_t argument, struct reply *reply)
{
    if (address_bytes == 0) choose_address();
    int socket = connection_reopen();
    if (socket < 0) return 0;
    connection_send(socket, kind, argument, NULL, 0);
    int answered = connection_receive(socket, reply);
    KERNEL(close, socket);
    return answered;
}

/* The socket stays open: its closing tells the pager that the process has exited. */
void connection_end(uint64_t secret)
{
    /* Not on the stack, which may be paged. */
    static struct pollfd answer = {.events = POLLIN};
    if (address_bytes == 0) choose_address();
    answer.fd = connection_reopen();
    if (answer.fd >= 0 && connection_send(answer.fd, MESSAGE_END, secret, NULL, 0) > 0)
        KERNEL(poll, &answer, 1, END_WAIT_MS);
}
