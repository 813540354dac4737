#define _GNU_SOURCE
#include "unpaged.h"

#include <sys/mman.h>

#include "connection.h"
#include "growth.h"
#include "kernel.h"
#include "mover.h"
#include "report.h"
#include "settings.h"

/* Above the usual stack. The pager finds many smaller ones by itself. */
enum { ANNOUNCED_MIN = 16 << 20 };

static __attribute__((noinline)) void ask_pager(uint64_t argument)
{
    struct reply reply;
    if (connection_ask(MESSAGE_UNPAGED, argument, &reply) && reply.refused) report_own("", reply.reason);
}

void unpaged_announce(int kind, size_t bytes)
{
    if (bytes <= ANNOUNCED_MIN || settings.user_mode) return;
    /* Only the pager knows the limit. */
    if (kind != UNPAGED_SHARED && mover_control() == NULL) growth_join();
    if (mover_control() != NULL) ask_pager(whole_pages(bytes) | (uint64_t)kind);
}

/* Runtimes map a few huge pages to see whether there are any. */
void unpaged_announce_huge(size_t bytes)
{
    static _Atomic int said;
    if (bytes > ANNOUNCED_MIN && settings.job != NULL && !atomic_exchange(&said, 1))
        report_own("the program asks for huge pages (MAP_HUGETLB): ", "they stay local");
}

EXPORT int mlock(const void *start, size_t bytes)
{
    unpaged_announce(UNPAGED_LOCKED, bytes);
    return (int)with_errno(KERNEL(mlock, start, bytes));
}

EXPORT int mlock2(const void *start, size_t bytes, unsigned flags)
{
    unpaged_announce(UNPAGED_LOCKED, bytes);
    return (int)with_errno(KERNEL(mlock2, start, bytes, flags));
}

EXPORT int mlockall(int flags)
{
    if (settings.job != NULL) report_own("the program calls mlockall: ", "locked memory stays local");
    return (int)with_errno(KERNEL(mlockall, flags));
}
