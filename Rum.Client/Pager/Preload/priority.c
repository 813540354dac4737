/*
 * Mutexes with priority inheritance. The kernel updates them without waiting for a remote or write-protected page, and
 * the C library aborts on the EFAULT that results. So they become ordinary mutexes, which only real-time threads can
 * tell apart. Process-shared ones are left alone, because shared memory is never paged.
 */
#define _GNU_SOURCE
#include <pthread.h>

#include "kernel.h"
#include "next.h"

static int is_private_and_inherits(const pthread_mutexattr_t *options)
{
    int protocol, sharing;
    return pthread_mutexattr_getprotocol(options, &protocol) == 0 && protocol == PTHREAD_PRIO_INHERIT &&
           pthread_mutexattr_getpshared(options, &sharing) == 0 && sharing == PTHREAD_PROCESS_PRIVATE;
}

EXPORT int pthread_mutex_init(pthread_mutex_t *mutex, const pthread_mutexattr_t *options)
{
    NEXT(pthread_mutex_init);
    if (options == NULL || !is_private_and_inherits(options)) return next(mutex, options);
    /* In glibc the options are one integer, which can be copied. */
    pthread_mutexattr_t ordinary = *options;
    pthread_mutexattr_setprotocol(&ordinary, PTHREAD_PRIO_NONE);
    return next(mutex, &ordinary);
}
