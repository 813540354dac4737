/* The start of a program under rum run. docs/internals/architecture.md describes the parts. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <malloc.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "callers.h"
#include "direct_callers.h"
#include "faults.h"
#include "growth.h"
#include "kernel.h"
#include "library.h"
#include "patch.h"
#include "program_code.h"
#include "runtimes.h"
#include "settings.h"

/* musl lacks it. */
#pragma weak mallopt

/* Where system calls cannot fault, RUM_FAULT pages large blocks only. malloc must then map each of them by itself. */
static void choose_faults(void)
{
    const char *chosen = getenv("RUM_FAULT");
    if (chosen == NULL || *chosen == 0 || settings.musl) return;
    int file = faults_open(0);
    if (file >= 0) KERNEL(close, file);
    settings.user_mode = file < 0;
    if (settings.user_mode) mallopt(M_MMAP_THRESHOLD, settings.at_least < INT_MAX ? (int)settings.at_least : INT_MAX);
}

static const char *read_settings(void)
{
    char path[PATH_MAX], *none[] = {NULL};
    Dl_info own;
    const char *found = dladdr(&settings, &own) == 0 ? NULL : realpath(own.dli_fname, path);
    settings.musl = !patch_finds_glibc();
    const char *why = settings_read(environ == NULL ? none : environ, program_invocation_name, found);
    if (why != NULL) return why;
    const char *job = getenv("RUM_RUN_JOB"), *preloaded = getenv("LD_PRELOAD");
    /* Not setenv, which a shell replaces with one that is not ready yet. */
    __typeof__(setenv) *set = (__typeof__(setenv) *)dlsym(RTLD_NEXT, "setenv");
    if (job == NULL || *job == 0) set("RUM_RUN_JOB", settings.job, 1);
    if (preloaded != NULL && *preloaded == 0) unsetenv("LD_PRELOAD");
    return NULL;
}

__attribute__((constructor)) static void begin(void)
{
    int error = errno;
    const char *why = read_settings();
    choose_faults();
    /* The main thread's control block is not on its stack, and stays local for the same reason. */
    KERNEL(madvise, (uintptr_t)__builtin_thread_pointer() & -(uintptr_t)PAGE, 2 * PAGE, MADV_RANDOM);
    library_keep_local();
    dl_iterate_phdr(callers_add, NULL);
    dl_iterate_phdr(program_code_add_library, NULL);
    if (why == NULL && !settings.musl) why = patch_library();
    if (why == NULL) why = direct_callers_redirect();
    if (why != NULL) growth_give_up(why);
    else growth_begin();
    if (why == NULL) runtimes_begin();
    errno = error;
}
