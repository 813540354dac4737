#define _GNU_SOURCE
#include "copying.h"

#include <string.h>
#include <sys/mman.h>

#include "faults.h"
#include "gate.h"
#include "guards.h"
#include "kernel.h"
#include "movable.h"

/* Does something to a run of pages. Returns 0 or an error. */
typedef long step(const struct batch_tools *tools, uint32_t page, uint32_t count);

static long protect(const struct batch_tools *tools, uint32_t page, uint32_t count)
{
    return faults_protect(tools->faults, tools->control->addresses[page], (uint64_t)count * PAGE, 1);
}

/* A second mapping of the control area. While its first page is there, the pager knows that nothing has landed. */
static long map_landing(struct control *control, size_t bytes)
{
    long landing = KERNEL(mremap, control, 0, bytes, MREMAP_MAYMOVE);
    if (!kernel_failed(landing)) *(volatile uint64_t *)&((struct control *)landing)->secret = control->secret;
    return landing;
}

/* A failed mremap may have unmapped its destination, which the program may have got since. */
static void unmap_unused_landing(const struct batch_tools *tools, long landing, size_t bytes)
{
    uint64_t secret = 0;
    KERNEL(pread64, tools->memory, &secret, sizeof secret, landing + offsetof(struct control, secret));
    if (secret == tools->control->secret) KERNEL(munmap, landing, bytes);
}

/* The kernel copies them, because a load could meet a protection key or a guard. */
static void copy_landed(const struct batch_tools *tools, long landing, uint32_t page, uint32_t count)
{
    struct control *control = tools->control;
    long bytes = (long)count * PAGE;
    memset(&control->outcomes[page], PAGE_COPIED, count);
    if (KERNEL(pread64, tools->memory, control->pages[page], bytes, landing) == bytes) return;
    KERNEL(mprotect, landing, bytes, PROT_READ);
    for (long i = 0; i < count; i++)
        if (KERNEL(pread64, tools->memory, control->pages[page + i], PAGE, landing + i * PAGE) != PAGE)
            control->outcomes[page + i] = PAGE_MISSING;
}

/*
 * The pager may have read the program's changes together with the run's own. A marker planted after one of them would
 * pass for a page that arrived later, so the pager then marks the run itself.
 */
static void mark_unless_changed(const struct batch_tools *tools, uint32_t page, uint32_t count)
{
    gate_leave(tools->control);
    if (gate_await(tools->control)) batch_mark(tools, page, count);
    else memset(&tools->control->unmarked[page], 1, count);
}

static long remap(const struct batch_tools *tools, long landing, uint32_t page, uint32_t count)
{
    struct control *control = tools->control;
    uint64_t address = control->addresses[page], bytes = (uint64_t)count * PAGE;
    /* This fails on locked memory, which mremap would unlock. It also splits huge pages, so that parts are freed. */
    long result = KERNEL(madvise, address, bytes, MADV_COLD);
    /* This fails if the program has changed a mapping. */
    if (result == 0) result = protect(tools, page, count);
    if (result != 0) return result;
    /* mremap would take a guard away too. */
    if (control->marks && guards_count(tools->pagemap, address, count) > 0) return -EPERM;
    control->landing = (uint64_t)landing;
    result = KERNEL(mremap, address, bytes, bytes, MREMAP_MAYMOVE | MREMAP_FIXED | MREMAP_DONTUNMAP, landing);
    control->landing = 0;
    if (!kernel_failed(result)) mark_unless_changed(tools, page, count);
    return result;
}

static long take(const struct batch_tools *tools, uint32_t page, uint32_t count)
{
    struct control *control = tools->control;
    size_t bytes = (size_t)count * PAGE;
    long landing = map_landing(control, bytes);
    if (kernel_failed(landing)) return landing;
    long result = remap(tools, landing, page, count);
    if (kernel_failed(result)) {
        unmap_unused_landing(tools, landing, bytes);
        return result;
    }
    faults_unregister(tools->faults, (uint64_t)landing, bytes);
    /* This fails for a file that the program has mapped there meanwhile, whose pages come back by themselves. */
    result = KERNEL(madvise, landing, bytes, MADV_WIPEONFORK) == -EINVAL ? -EAGAIN : 0;
    if (result == 0) {
        copy_landed(tools, landing, page, count);
        control->doubtful_first = page;
        control->doubtful_end = page + count;
        control->runs++;
    }
    KERNEL(munmap, landing, bytes);
    return result;
}

/* The pager has often just woken this thread from inside the gate. */
static long through_gate(step *act, const struct batch_tools *tools, uint32_t page, uint32_t count)
{
    if (!gate_await(tools->control)) return -EAGAIN;
    long result = act(tools, page, count);
    gate_leave(tools->control);
    return result;
}

static void for_each_run(step *act, const struct batch_tools *tools)
{
    struct control *control = tools->control;
    long result = 0;
    for (uint32_t page = 0, count; page < control->batch_pages; page += count) {
        count = batch_run_at(control, page);
        if (control->outcomes[page] != PAGE_PENDING) continue;
        /* A run that fails may span two mappings. */
        while (result != -EAGAIN && (result = through_gate(act, tools, page, count)) != 0 && count > 1) count /= 2;
        if (result != 0) memset(&control->outcomes[page], result == -EAGAIN ? PAGE_BUSY : PAGE_KEPT, count);
    }
}

/* Protecting a part of a huge page would hide it from movable.h. */
static long protect_movable(const struct batch_tools *tools, uint32_t page, uint32_t count)
{
    uint32_t found = movable_pages(tools, tools->control->addresses[page], count, &(struct movable){0});
    return found < count ? -EPERM : protect(tools, page, count);
}

void copying_protect(const struct batch_tools *tools) { for_each_run(tools->moves ? protect_movable : protect, tools); }

void copying_take(const struct batch_tools *tools)
{
    for_each_run(take, tools);
    if (through_gate(protect, tools, 0, 0) != -EAGAIN) tools->control->doubtful_end = 0;
}
