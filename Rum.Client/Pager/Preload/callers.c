#define _GNU_SOURCE
#include "callers.h"

#include <stdint.h>
#include <string.h>

/* A program may load librum.so from several paths. */
enum { KNOWN_MAX = 16 };

/* Neither library is ever unloaded, so an entry does not change once it is counted. */
static struct code {
    uintptr_t start, bytes;
    enum caller caller;
} known[KNOWN_MAX];
static _Atomic int count;

enum caller callers_named(const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash == NULL ? path : slash + 1;
    if (strncmp(name, "librum.so", sizeof "librum.so") == 0) return CALLER_LIBRUM;
    return strncmp(name, "libc.so.6", sizeof "libc.so.6") == 0 ? CALLER_LIBC : CALLER_OTHER;
}

int callers_add(struct dl_phdr_info *library, size_t size, void *unused)
{
    (void)size, (void)unused;
    enum caller caller = callers_named(library->dlpi_name);
    for (int i = 0; caller != CALLER_OTHER && i < library->dlpi_phnum && count < KNOWN_MAX; i++) {
        const ElfW(Phdr) *part = &library->dlpi_phdr[i];
        uintptr_t start = library->dlpi_addr + part->p_vaddr;
        if (part->p_type != PT_LOAD || !(part->p_flags & PF_X) || callers_find((void *)start) == caller) continue;
        known[count] = (struct code){start, part->p_memsz, caller};
        count++;
    }
    return 0;
}

enum caller callers_find(const void *code)
{
    for (int i = 0; i < count; i++)
        if ((uintptr_t)code - known[i].start < known[i].bytes) return known[i].caller;
    return CALLER_OTHER;
}

const Elf64_Phdr *callers_part_at(const struct dl_phdr_info *library, const void *address)
{
    for (const Elf64_Phdr *part = library->dlpi_phdr; part < library->dlpi_phdr + library->dlpi_phnum; part++)
        if (part->p_type == PT_LOAD && (uintptr_t)address - library->dlpi_addr - part->p_vaddr < part->p_memsz)
            return part;
    return NULL;
}
