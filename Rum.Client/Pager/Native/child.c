/*
 * Remote memory isn't there in a child made by fork. Touching it ends the child by SIGSEGV, as it would without us, but
 * not without a word: which pointer was a remote one is the last thing that somebody would guess.
 */
#define _GNU_SOURCE
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "host.h"

/* All regions that there ever were lie in here, one beside the other; what else does is mapped in the child, too. */
static _Atomic uintptr_t lowest = UINTPTR_MAX, highest;
static struct sigaction before;

void rum_host_region(uintptr_t start, uint64_t bytes)
{
    uintptr_t low = atomic_load(&lowest), high = atomic_load(&highest);
    while (start < low && !atomic_compare_exchange_weak(&lowest, &low, start)) {}
    while (start + bytes > high && !atomic_compare_exchange_weak(&highest, &high, start + bytes)) {}
}

static void on_fault(int signal, siginfo_t *info, void *context)
{
    (void)context;
    uintptr_t address = (uintptr_t)info->si_addr;
    if (info->si_code == SEGV_MAPERR && address >= atomic_load(&lowest) && address < atomic_load(&highest)) {
        char line[256];
        int bytes = snprintf(line, sizeof line,
                             "rum: process %d accessed 0x%lx, which is remote memory of its parent and is not "
                             "inherited by fork: copy the data to local memory before forking, or call exec\n",
                             (int)getpid(), (unsigned long)address);
        if (write(STDERR_FILENO, line, (size_t)bytes) < 0) {}
    }
    /* The access is made again, and meets what was there before us; a signal that somebody sent must be sent again. */
    sigaction(signal, &before, NULL);
    if (info->si_code <= 0) syscall(SYS_tgkill, getpid(), gettid(), signal);
}

void rum_host_in_child(void)
{
    struct sigaction mine = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER}, there;
    if (atomic_load(&highest) == 0 || sigaction(SIGSEGV, NULL, &there) != 0 || there.sa_sigaction == on_fault) return;
    before = there;
    sigaction(SIGSEGV, &mine, NULL);
}
