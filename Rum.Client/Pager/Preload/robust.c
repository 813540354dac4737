/*
 * Robust mutexes that a thread holds when it exits. The kernel marks them as abandoned, but waits for no remote or
 * write-protected page by then. So the thread does that itself, in its last destructor (see set_robust_list(2)).
 */
#define _GNU_SOURCE
#include "robust.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "growth.h"
#include "kernel.h"
#include "next.h"
#include "settings.h"

enum { STARTS = 64, INHERITS_PRIORITY = 1 };

/* Not from malloc as long as these last: calling free would give each new thread an arena. */
static struct start {
    _Atomic int taken;
    void *(*function)(void *), *argument;
} starts[STARTS];

static pthread_key_t key;
static _Atomic int has_key, used;

void robust_abandon_mutexes(void)
{
    struct robust_list_head *head = NULL;
    size_t bytes;
    if (KERNEL(get_robust_list, 0, &head, &bytes) != 0 || head == NULL) return;
    uint32_t thread = (uint32_t)KERNEL(gettid, 0);
    for (int left = ROBUST_LIST_LIMIT; left > 0; left--) {
        uintptr_t link = (uintptr_t)head->list.next;
        struct robust_list *entry = (struct robust_list *)(link & ~(uintptr_t)INHERITS_PRIORITY);
        _Atomic uint32_t *word = (_Atomic uint32_t *)((char *)entry + head->futex_offset);
        /* The program may have unmapped a mutex that it held, which the kernel tolerates. */
        uintptr_t page = (uintptr_t)word & -(uintptr_t)PAGE;
        if (entry == &head->list || KERNEL(madvise, page, (uintptr_t)(entry + 1) - page, MADV_POPULATE_WRITE) != 0)
            return;
        uint32_t value = *word;
        if ((value & FUTEX_TID_MASK) != thread) return;
        head->list_op_pending = head->list.next;
        atomic_signal_fence(memory_order_seq_cst);
        head->list.next = entry->next;
        while (!atomic_compare_exchange_weak(word, &value, (value & FUTEX_WAITERS) | FUTEX_OWNER_DIED)) continue;
        /* The kernel hands the other kind to its next waiter when this thread is gone. */
        if ((value & FUTEX_WAITERS) && !(link & INHERITS_PRIORITY)) KERNEL(futex, word, FUTEX_WAKE, 1);
        head->list_op_pending = NULL;
    }
}

/* The program's own destructors may still unlock, so this waits for the last round. */
static void end_thread(void *round)
{
    if (!used || !growth_is_watched()) return;
    if ((uintptr_t)round < PTHREAD_DESTRUCTOR_ITERATIONS) pthread_setspecific(key, (void *)((uintptr_t)round + 1));
    else robust_abandon_mutexes();
}

__attribute__((constructor)) static void begin_first_thread(void)
{
    has_key = pthread_key_create(&key, end_thread) == 0;
    if (has_key) pthread_setspecific(key, (void *)1);
}

static struct start *take_start(void)
{
    for (int i = 0; i < STARTS; i++)
        if (!atomic_exchange(&starts[i].taken, 1)) return &starts[i];
    return calloc(1, sizeof *starts);
}

static void release_start(struct start *start)
{
    if (!atomic_exchange(&start->taken, 0)) free(start); /* NOLINT(clang-analyzer-unix.Malloc): not one of starts */
}

static void *begin_thread(void *own)
{
    struct start *start = own;
    void *(*function)(void *) = start->function, *argument = start->argument;
    release_start(start);
    pthread_setspecific(key, (void *)1);
    return function(argument);
}

EXPORT int pthread_create(pthread_t *thread, const pthread_attr_t *options, void *(*function)(void *), void *argument)
{
    NEXT(pthread_create);
    struct start *start = has_key ? take_start() : NULL;
    if (start == NULL) return next(thread, options, function, argument);
    start->function = function;
    start->argument = argument;
    int error = next(thread, options, begin_thread, start);
    if (error != 0) release_start(start);
    return error;
}

EXPORT int pthread_mutexattr_setrobust(pthread_mutexattr_t *options, int robustness)
{
    NEXT(pthread_mutexattr_setrobust);
    used = !settings.musl; /* which releases them itself */
    return next(options, robustness);
}
