#define _GNU_SOURCE
#include "program_code.h"

#include <dlfcn.h>
#include <sys/auxv.h>
#include <sys/mman.h>

#include "callers.h"
#include "kernel.h"
#include "lock.h"
#include "mover.h"
#include "next.h"

/* A child of further libraries runs until it reaches one of these. */
enum { RANGES_MAX = 2048 };

/* An entry is free while its end is 0. The loader's lock orders additions. */
static struct range {
    _Atomic uintptr_t start, end;
    _Atomic int is_searched;
} ranges[RANGES_MAX];
static _Atomic int count, is_withheld;

static void advise(const struct range *range, int advice)
{
    uintptr_t start = range->start, end = range->end;
    if (end > start) KERNEL(madvise, start, end - start, advice);
}

static void advise_all(int advice)
{
    for (int i = 0; i < count; i++) advise(&ranges[i], advice);
}

static void add_range(uintptr_t start, uintptr_t end, int is_followed)
{
    int index = 0;
    while (index < count && ranges[index].end != 0) index++;
    if (index == RANGES_MAX) return;
    ranges[index].start = start;
    ranges[index].is_searched = is_followed;
    ranges[index].end = end;
    if (index == count) count++;
    struct control *control = mover_control();
    if (control != NULL) control->io &= ~(uint32_t)IO_SEARCHED;
    if (!is_withheld) return;
    uint64_t signals = lock_take();
    advise(&ranges[index], MADV_DONTFORK);
    lock_release(signals);
}

void program_code_add(const struct image *image, int is_followed)
{
    for (const Elf64_Phdr *part = image->parts; part < image->parts + image->part_count; part++) {
        if (part->p_type != PT_LOAD || !(part->p_flags & PF_X)) continue;
        uintptr_t base = image->bias + part->p_vaddr, start = base & -(uintptr_t)PAGE;
        uintptr_t end = whole_pages(base + part->p_memsz);
        program_code_forget(start, end - start);
        add_range(start, end, is_followed);
    }
}

int program_code_add_library(struct dl_phdr_info *library, size_t size, void *unused)
{
    (void)size, (void)unused;
    /* This library's helpers are forked without following. */
    if (callers_part_at(library, ranges) != NULL) return 0;
    if (callers_part_at(library, (void *)getauxval(AT_SYSINFO_EHDR)) != NULL) return 0;
    int is_loader = callers_part_at(library, (void *)getauxval(AT_BASE)) != NULL;
    struct image image = {library->dlpi_name, library->dlpi_phdr, library->dlpi_phnum, library->dlpi_addr};
    program_code_add(&image, is_loader || callers_named(library->dlpi_name) != CALLER_OTHER);
    return 0;
}

void program_code_forget(uintptr_t start, size_t bytes)
{
    /* A program may also replace only a part of its code, and the rest must still reach its children. */
    for (int i = 0; i < count; i++) {
        if (ranges[i].end <= start || ranges[i].start >= start + bytes) continue;
        if (is_withheld) advise(&ranges[i], MADV_DOFORK);
        ranges[i].end = 0;
    }
}

/* The loader unmaps with system calls of its own. */
EXPORT int dlclose(void *library)
{
    NEXT(dlclose);
    int result = next(library);
    for (int i = 0; i < count; i++)
        if (ranges[i].end != 0 && KERNEL(msync, ranges[i].start, PAGE, MS_ASYNC) == -ENOMEM) ranges[i].end = 0;
    return result;
}

void program_code_withhold(void)
{
    if (!atomic_exchange(&is_withheld, 1)) advise_all(MADV_DONTFORK);
}

void program_code_begin_fork(void)
{
    if (is_withheld) advise_all(MADV_DOFORK);
}

void program_code_end_fork(int is_child)
{
    if (is_child) is_withheld = 0;
    if (is_withheld) advise_all(MADV_DONTFORK);
}

int program_code_take_unsearched(uintptr_t *start, uintptr_t *end)
{
    for (int i = 0; i < count; i++) {
        *end = ranges[i].end;
        *start = ranges[i].start;
        if (*end > *start && !atomic_exchange(&ranges[i].is_searched, 1)) return 1;
    }
    return 0;
}
