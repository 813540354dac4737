/*
 * Redirects the system calls in the code of a static program, of Go's runtime or of musl to hooks.h. Unlike a seccomp
 * filter, that needs no privilege, costs other calls nothing, and is not inherited by the programs that it starts.
 */
#ifndef RUM_PRELOAD_SITES_H
#define RUM_PRELOAD_SITES_H

#include <elf.h>
#include <stddef.h>
#include <stdint.h>

/* An ELF file in memory. */
struct image {
    const char *path;
    const Elf64_Phdr *parts;
    size_t part_count;
    uintptr_t bias;
};

/* Before any of its code runs in another thread. Returns NULL, or why its memory cannot be paged. */
const char *sites_redirect(const struct image *image);

/* Changes code. Returns 0 if that is not permitted. */
int sites_overwrite(unsigned char *code, const void *bytes, size_t count);

#endif
