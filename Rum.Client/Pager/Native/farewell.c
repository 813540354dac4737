/*
 * The end of a session whose process exits. Until its last instruction the program may touch its remote memory: in
 * handlers of atexit that were there before rum_init, in destructors, when stdio writes its last buffers. So nobody in
 * the process can say goodbye. A second process does that shares its memory and nothing else: it sleeps until the first
 * is gone, sends one datagram, and waits a moment for the answer. Where it can't be had, the lease ends.
 */
#define _GNU_SOURCE
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "host.h"

enum { STACK = 64 << 10, TRIES = 10, ANSWER_MS = 100, LOOK_MS = 20, FRAME_MAX = 512, ADDRESS_MAX = 32 };

static struct farewell {
    pid_t process;
    int socket;
    size_t bytes, address_bytes;
    char frame[FRAME_MAX], address[ADDRESS_MAX];
} farewell;

/* Without the C library, whose errno would be that of the thread that the second process was made by. */
static long call(long number, long a, long b, long c, long d, long e, long f)
{
    register long r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = f;
    __asm__ volatile("syscall"
                     : "+a"(number)
                     : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
                     : "rcx", "r11", "memory");
    return number;
}

static long wait_for(int file, int ms)
{
    struct pollfd one = {.fd = file, .events = POLLIN};
    return call(SYS_poll, (long)&one, file >= 0, ms, 0, 0, 0);
}

static int run(void *unused)
{
    (void)unused;
    enum { SOCKET, PROCESS, OTHERS };
    int process = (int)call(SYS_pidfd_open, farewell.process, 0, 0, 0, 0, 0);
    call(SYS_dup3, farewell.socket, SOCKET, 0, 0, 0, 0);
    call(SYS_dup3, process, PROCESS, 0, 0, 0, 0);
    call(SYS_close_range, OTHERS, ~0u, 0, 0, 0, 0);
    while (process >= 0 ? wait_for(PROCESS, -1) != 1 : call(SYS_getppid, 0, 0, 0, 0, 0, 0) == farewell.process)
        if (process < 0) wait_for(-1, LOOK_MS);
    for (int i = 0; i < TRIES; i++) {
        call(SYS_sendto, SOCKET, (long)farewell.frame, (long)farewell.bytes, MSG_NOSIGNAL, (long)farewell.address,
             (long)farewell.address_bytes);
        if (wait_for(SOCKET, ANSWER_MS) == 1) break;
    }
    call(SYS_exit_group, 0, 0, 0, 0, 0, 0);
    return 0;
}

void rum_host_farewell(const void *frame, uint64_t bytes, const void *address, uint64_t address_bytes)
{
    if (farewell.process != 0 || bytes > FRAME_MAX || address_bytes > ADDRESS_MAX) return;
    int family = ((const struct sockaddr *)address)->sa_family;
    farewell = (struct farewell){.process = getpid(),
                                 .socket = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0),
                                 .bytes = bytes,
                                 .address_bytes = address_bytes};
    memcpy(farewell.frame, frame, bytes);
    memcpy(farewell.address, address, address_bytes);
    char *stack = mmap(NULL, STACK, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    /* Without a signal at its end it is no child that the program's wait(2) would find. */
    if (farewell.socket >= 0 && stack != MAP_FAILED) clone(run, stack + STACK, CLONE_VM, NULL);
}
