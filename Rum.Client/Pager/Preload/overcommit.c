#define _GNU_SOURCE
#include "overcommit.h"

#include <stdatomic.h>
#include <sys/mman.h>

#include "growth.h"
#include "kernel.h"
#include "report.h"
#include "sandbox.h"
#include "text.h"

/* What a job can have on the silos. A larger request fails, as programs that probe for memory expect. */
#define REMOTE_BYTES_MAX ((size_t)4 << 40)

/* Every machine grants this much at once. */
enum { HEAP_STEP = 32 << 20 };

int overcommit_flag(size_t length, int protection)
{
    return growth_has_given_up() || (length > REMOTE_BYTES_MAX && (protection & PROT_WRITE)) ? 0 : MAP_NORESERVE;
}

/* brk takes no flags, so the new pages are mapped again while they are empty. The kernel still shrinks them. */
static int extend_heap(size_t current, size_t wanted)
{
    const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED | MAP_NORESERVE;
    size_t start = whole_pages(current), bytes = whole_pages(wanted) - start;
    return (size_t)KERNEL(brk, wanted) == wanted
        && (bytes == 0 || !kernel_failed(KERNEL(mmap, start, bytes, PROT_READ | PROT_WRITE, flags, -1, 0)));
}

size_t overcommit_brk(size_t current, size_t wanted)
{
    static size_t first;
    if (first == 0) first = current;
    if (wanted <= current || wanted <= first + HEAP_STEP || overcommit_flag(wanted - current, PROT_WRITE) == 0)
        return (size_t)KERNEL(brk, wanted);
    for (size_t at = current; at < wanted; at += HEAP_STEP)
        if (!extend_heap(at, wanted - at < HEAP_STEP ? wanted : at + HEAP_STEP)) return (size_t)KERNEL(brk, current);
    return wanted;
}

long overcommit_explain(long result)
{
    static _Atomic int checked;
    char mode[2];
    if (result == -ENOMEM && !sandbox_has_filter() && !atomic_exchange(&checked, 1)
        && *text_read("/proc/sys/vm/overcommit_memory", mode, sizeof mode) == '2')
        report_own("the kernel refused memory: ", "with vm.overcommit_memory=2 it does not count the silos. Set it to "
                                                  "0, or raise vm.overcommit_kbytes");
    return result;
}
