/*
 * The code of the program and its libraries. The child of a fork that this library does not see would read zeros in
 * place of remote pages. So once pages leave, only the forks that it follows pass the code on. Any other child gets
 * SIGSEGV at its first instruction, and so does its signal handler.
 */
#ifndef RUM_PRELOAD_PROGRAM_CODE_H
#define RUM_PRELOAD_PROGRAM_CODE_H

#include "sites.h"

struct dl_phdr_info;

/* is_followed: it makes no system call that matters behind this library's back. Call it without the lock. */
void program_code_add(const struct image *image, int is_followed);

/* The same for dl_iterate_phdr. Returns 0. */
int program_code_add_library(struct dl_phdr_info *library, size_t size, void *unused);

/* A range has been mapped anew, so any library that was there is unloaded. */
void program_code_forget(uintptr_t start, size_t bytes);

/* From now on, children do not inherit it. */
void program_code_withhold(void);

/* Before and after a fork that is followed. They need the lock. */
void program_code_begin_fork(void);
void program_code_end_fork(int is_child);

/* Takes a range that is not followed and has not been taken before. Returns 0 if there is none. */
int program_code_take_unsearched(uintptr_t *start, uintptr_t *end);

#endif
