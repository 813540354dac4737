/* The start of a program under rum run. docs/ARCHITECTURE.md describes the parts. */
#define _GNU_SOURCE
#include <malloc.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "callers.h"
#include "faults.h"
#include "growth.h"
#include "kernel.h"
#include "patch.h"
#include "settings.h"

extern char __bss_start[] __attribute__((visibility("hidden"))), _end[] __attribute__((visibility("hidden")));

/* Where system calls cannot fault, RUM_FAULT pages large blocks only. malloc must then map each of them by itself. */
static void choose_faults(void)
{
    const char *chosen = getenv("RUM_FAULT");
    if (chosen == NULL || *chosen == 0) return;
    int file = faults_open(0);
    if (file >= 0) KERNEL(close, file);
    settings.user_mode = file < 0;
    if (settings.user_mode) mallopt(M_MMAP_THRESHOLD, settings.at_least < INT_MAX ? (int)settings.at_least : INT_MAX);
}

__attribute__((constructor)) static void begin(void)
{
    int error = errno;
    const char *why = settings_read() ? NULL : "librum-preload.so cannot find its own file, or has no memory";
    choose_faults();
    /* The main thread's control block is not on its stack, and stays local for the same reason. */
    KERNEL(madvise, (uintptr_t)__builtin_thread_pointer() & -(uintptr_t)PAGE, 2 * PAGE, MADV_RANDOM);
    /* So do this library's variables, which the mover uses. */
    uintptr_t variables = (uintptr_t)__bss_start & -(uintptr_t)PAGE;
    KERNEL(madvise, variables, (uintptr_t)_end - variables, MADV_RANDOM);
    dl_iterate_phdr(callers_add, NULL);
    if (why == NULL) why = patch_library();
    if (why != NULL) growth_give_up(why);
    else growth_begin();
    errno = error;
}
