/* The other ways to map memory or to fork, which preloading does see. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <linux/sched.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/types.h>

#include "calls.h"
#include "fork.h"
#include "kernel.h"
#include "mappings.h"
#include "settings.h"

/* The C library's makes the system call itself. It too ignores POSIX_MADV_DONTNEED, which must keep the data. */
EXPORT int posix_madvise(void *address, size_t length, int advice)
{
    return advice == POSIX_MADV_DONTNEED ? 0 : (int)-mappings_madvise(address, length, advice);
}

EXPORT void *shmat(int segment, const void *address, int flags)
{
    return (void *)with_errno(mappings_shmat(segment, (uintptr_t)address, flags));
}

EXPORT pid_t _Fork(void)
{
    if (fork_unguarded == NULL) fork_unguarded = (pid_t(*)(void))dlsym(RTLD_NEXT, "_Fork");
    /* In musl the system call itself is redirected. */
    return settings.musl ? fork_unguarded() : fork_guarded();
}

struct cloning {
    struct forking forking;
    int (*function)(void *);
    void *argument;
};

static int start_clone(void *argument)
{
    struct cloning *cloning = argument;
    fork_end_in_child(&cloning->forking);
    return cloning->function(cloning->argument);
}

/* musl does not export it. Looking up glibc's would not be safe in a signal handler. */
int __clone(int (*function)(void *), void *stack, int flags, void *argument, ...) __attribute__((weak));

EXPORT int clone(int (*function)(void *), void *stack, int flags, void *argument, pid_t *parent, void *tls,
                 pid_t *child)
{
    __typeof__(__clone) *next = __clone != NULL ? __clone : (__typeof__(__clone) *)dlsym(RTLD_NEXT, "clone");
    struct cloning cloning = {.function = function, .argument = argument};
    /* In musl the system call itself is redirected. */
    if ((flags & CLONE_VM) || settings.musl || function == NULL || stack == NULL)
        return next(function, stack, flags, argument, parent, tls, child);
    if (!fork_begin_in_library(&cloning.forking)) return -1;
    /* The child uses its stack before it has joined the pager. */
    for (int below = 1; below <= PAGE; below += PAGE / 4 - 1) (void)((volatile char *)stack)[-below];
    int result = next(start_clone, stack, flags, &cloning, parent, tls, child);
    cloning.forking.shares_files = result > 0 && (flags & CLONE_FILES);
    fork_end_in_parent(&cloning.forking);
    return result;
}

EXPORT long syscall(long number, ...)
{
    long a[6];
    va_list arguments;
    va_start(arguments, number);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): wrong when several files are checked at once */
    for (int i = 0; i < 6; i++) a[i] = va_arg(arguments, long);
    va_end(arguments);
    return with_errno(calls_make(number, a));
}
