/*
 * Makes the calls that change mappings without the C library, in a way that RUM cannot redirect. Include it after the
 * system's headers.
 */
#ifndef DIRECT_H
#define DIRECT_H

#include <errno.h>
#include <sys/syscall.h>

static inline long direct_call(long number, long a, long b, long c, long d, long e, long f)
{
    register long r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = f;
    __asm__ volatile("cld; syscall"
                     : "+a"(number)
                     : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
                     : "rcx", "r11", "memory");
    if ((unsigned long)number < -4095UL) return number;
    errno = (int)-number;
    return -1;
}

#define DIRECT_ARGUMENTS(number, a, b, c, d, e, f, ...) \
    direct_call(number, (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))
#define DIRECTLY(name, ...) DIRECT_ARGUMENTS(SYS_##name, __VA_ARGS__, 0, 0, 0, 0, 0, 0)

#endif
