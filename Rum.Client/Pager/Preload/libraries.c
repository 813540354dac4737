/* The static arrays of a library that dlopen loads. The loader maps them with system calls of its own. */
#define _GNU_SOURCE
#include <link.h>

#include "callers.h"
#include "cpus.h"
#include "kernel.h"
#include "mappings.h"
#include "program_code.h"
#include "runtimes.h"

/* The pager finds smaller ones in time by itself. */
enum { ARRAYS_MIN = 1 << 20 };

struct search {
    uintptr_t code, start, end;
    struct dl_phdr_info library;
};

static int find_arrays(struct dl_phdr_info *library, size_t size, void *argument)
{
    struct search *search = argument;
    int found = 0;
    search->start = search->end = 0;
    for (const ElfW(Phdr) *part = library->dlpi_phdr; part < library->dlpi_phdr + library->dlpi_phnum; part++) {
        if (part->p_type != PT_LOAD) continue;
        uintptr_t base = library->dlpi_addr + part->p_vaddr, start = whole_pages(base + part->p_filesz),
                  end = whole_pages(base + part->p_memsz);
        found |= search->code - base < part->p_memsz;
        if (end - start > search->end - search->start)
            *search = (struct search){.code = search->code, .start = start, .end = end};
    }
    if (found) callers_add(library, size, NULL);
    if (found) program_code_add_library(library, size, NULL);
    search->library = *library;
    return found;
}

/*
 * The C library's start files make each library call this profiler hook before its constructors. Wrapping dlopen
 * instead would be too late for those, and would change whose search path applies.
 */
EXPORT void __gmon_start__(void)
{
    struct search search = {.code = (uintptr_t)__builtin_return_address(0)};
    cpus_remember();
    if (!dl_iterate_phdr(find_arrays, &search)) return;
    runtimes_add_library(&search.library);
    if (search.end - search.start >= ARRAYS_MIN)
        mappings_add((long)search.start, search.end - search.start, (void *)search.code);
}
