#define _GNU_SOURCE
#include "ticket.h"

#include <fcntl.h>
#include <sys/mman.h>

#include "kernel.h"
#include "limit.h"
#include "sandbox.h"
#include "settings.h"

enum { LIMIT_PART = 8, UNITS_MAX = 1 << 16, TRIES = 16 };

static long try_lock(long file, uint64_t number, uint64_t units)
{
    uint32_t job = 0;
    for (const char *letter = settings.job; *letter != 0; letter++) job = job * 31 + (unsigned char)*letter;
    uint64_t start = (uint64_t)job * UNITS_MAX + number * units;
    struct flock lock = {.l_type = F_WRLCK, .l_start = (off_t)start, .l_len = (off_t)units};
    return KERNEL(fcntl, file, F_OFD_SETLK, &lock);
}

uint64_t ticket_bytes(void)
{
    uint64_t bytes = limit_bytes() / LIMIT_PART;
    return bytes > settings.small ? bytes : settings.small;
}

static long lock_any(long file, uint64_t units)
{
    /* Every job has this one, so a single process need not find its limit. */
    long result = units == 1 ? try_lock(file, 0, 1) : -EAGAIN;
    if (result != -EAGAIN) return result;
    uint64_t count = limit_bytes() / LIMIT_PART / settings.small, first = (uint64_t)KERNEL(getpid, 0);
    count = (count < UNITS_MAX ? count : UNITS_MAX) / units;
    for (uint64_t i = 0; i < count && i < TRIES && result == -EAGAIN; i++)
        result = try_lock(file, (first + i * (count > TRIES ? count / TRIES : 1)) % count, units);
    return result;
}

long ticket_take(uint64_t units)
{
    const long uncounted = units == 1 ? TICKET_UNCOUNTED : TICKET_NONE;
    long file = sandbox_has_filter() ? -1 : KERNEL(openat, AT_FDCWD, "/dev/zero", O_RDWR | O_CLOEXEC);
    if (file < 0) return uncounted;
    long result = lock_any(file, units);
    if (result == 0) result = KERNEL(mmap, NULL, PAGE, PROT_NONE, MAP_PRIVATE, file, 0);
    KERNEL(close, file);
    return result == -EAGAIN ? TICKET_NONE : kernel_failed(result) ? uncounted : result;
}

void ticket_keep(long ticket)
{
    if (ticket > TICKET_UNCOUNTED) KERNEL(madvise, ticket, PAGE, MADV_DONTFORK);
}

void ticket_return(long ticket)
{
    if (ticket > TICKET_UNCOUNTED) KERNEL(munmap, ticket, PAGE);
}
