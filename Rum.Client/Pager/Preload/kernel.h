/*
 * System calls without the C library. The mover has no thread-local storage for errno, and a forked child may touch
 * none of the C library's memory until its pages can be fetched. Errors are returned as minus their number.
 */
#ifndef RUM_PRELOAD_KERNEL_H
#define RUM_PRELOAD_KERNEL_H

#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>

#define EXPORT __attribute__((visibility("default")))

enum { PAGE = 4096 };

static inline long kernel_call(long number, long a, long b, long c, long d, long e, long f)
{
    register long r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = f;
    __asm__ volatile("syscall"
                     : "+a"(number)
                     : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
                     : "rcx", "r11", "memory");
    return number;
}

#define KERNEL_ARGUMENTS(number, a, b, c, d, e, f, ...) \
    kernel_call(number, (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))
#define KERNEL(name, ...) KERNEL_ARGUMENTS(SYS_##name, __VA_ARGS__, 0, 0, 0, 0, 0, 0)

static inline int kernel_failed(long result) { return (unsigned long)result >= -4095ul; }

/* A result as the C library returns it. */
static inline long with_errno(long result)
{
    if (!kernel_failed(result)) return result;
    errno = (int)-result;
    return -1;
}

static inline size_t whole_pages(size_t bytes) { return (bytes + PAGE - 1) & -(size_t)PAGE; }

enum { SECOND_MS = 1000 };

/* Sleeps while a word has a value, for some milliseconds at most. The word may be shared with another process. */
static inline long futex_wait_ms(_Atomic uint32_t *word, uint32_t value, long ms)
{
    struct timespec time = {ms / SECOND_MS, ms % SECOND_MS * 1000000};
    return KERNEL(futex, word, FUTEX_WAIT, value, &time);
}

static inline long futex_wait(_Atomic uint32_t *word, uint32_t value) { return futex_wait_ms(word, value, SECOND_MS); }

static inline void futex_wake(_Atomic uint32_t *word) { KERNEL(futex, word, FUTEX_WAKE, INT_MAX); }

/* Returns the mask from before. */
static inline uint64_t set_signal_mask(uint64_t mask)
{
    KERNEL(rt_sigprocmask, SIG_SETMASK, &mask, &mask, sizeof mask);
    return mask;
}

/* Whether a seccomp filter applies, which may kill the process for an unusual system call. */
static inline int is_filtered(void) { return KERNEL(prctl, PR_GET_SECCOMP) != 0; }

/* Since Linux 6.12 a thread that asks for short slices runs sooner when it is woken. */
static inline void ask_for_short_slices(void)
{
    struct {
        uint32_t size, policy;
        uint64_t flags;
        uint32_t nice, priority;
        uint64_t slice_ns, deadline_ns, period_ns;
    } attributes = {0};
    if (is_filtered() || KERNEL(sched_getattr, 0, &attributes, sizeof attributes) != 0) return;
    attributes.slice_ns = 100000;
    KERNEL(sched_setattr, 0, &attributes);
}

/* clone(2): the new task runs a function on a stack, and exits with its result. */
static inline long kernel_clone(unsigned long flags, char *stack_end, int (*function)(void *), void *argument)
{
    register void *r12 __asm__("r12") = argument;
    register int (*r13)(void *) __asm__("r13") = function;
    long result = SYS_clone;
    __asm__ volatile("syscall; test %%rax, %%rax; jnz 1f;"
                     "mov %%r12, %%rdi; call *%%r13; mov %%eax, %%edi; mov $60, %%eax; syscall; 1:"
                     : "+a"(result)
                     : "D"(flags), "S"(stack_end), "r"(r12), "r"(r13)
                     : "rcx", "r11", "memory");
    return result;
}

#endif
