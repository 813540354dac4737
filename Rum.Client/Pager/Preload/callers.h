/*
 * Which library a call comes from. The loader cannot be asked: mmap runs under malloc's locks, where taking the
 * loader's could deadlock, and glibc 2.34 has no lookup without them.
 */
#ifndef RUM_PRELOAD_CALLERS_H
#define RUM_PRELOAD_CALLERS_H

#include <link.h>

enum caller { CALLER_OTHER, CALLER_LIBC, CALLER_LIBRUM };

/* Remembers a library, if it is one of those. Fits dl_iterate_phdr, whose lock it needs, and returns 0. */
int callers_add(struct dl_phdr_info *library, size_t size, void *unused);

enum caller callers_find(const void *code);
enum caller callers_named(const char *path);

/* The loaded segment of a library that holds an address, or NULL. */
const Elf64_Phdr *callers_part_at(const struct dl_phdr_info *library, const void *address);

#endif
