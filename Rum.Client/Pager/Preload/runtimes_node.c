/* Node.js limits its old generation to about half of local memory, and to 4 GiB. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "runtimes.h"

enum { DEFAULT_MIB_MAX = 4 << 10 };

/* A size from a file, as with --env-file, is not seen here. Node.js applies it later, so it still wins. */
static int has_size(void)
{
    static const char *const names[] = {"old-space-size", "old_space_size", "heap-size", "heap_size", NULL};
    char *arguments = runtimes_read("/proc/self/cmdline");
    int found = runtimes_mentions(arguments, names) || runtimes_mentions(getenv("NODE_OPTIONS"), names);
    free(arguments);
    return found;
}

void runtimes_size_node(void)
{
    /* Other programs that embed V8 may carry bytecode, which is valid only for the flags that it was built with. */
    const char *name = program_invocation_short_name;
    if (strcmp(name, "node") != 0 && strcmp(name, "nodejs") != 0) return;
    /* v8::V8::SetFlagsFromString(const char *) */
    void (*set_flags)(const char *) = (void (*)(const char *))dlsym(RTLD_DEFAULT, "_ZN2v82V818SetFlagsFromStringEPKc");
    struct heap_sizes sizes;
    if (set_flags == NULL || has_size() || !runtimes_measure(&sizes)) return;
    /* Any flag but a maximum size would make V8 reject code that was cached without it. */
    char flag[64];
    snprintf(flag, sizeof flag, "--max-old-space-size=%zu", sizes.heap);
    set_flags(flag);
    /* Under its own limit, V8 lets a small heap grow to half of that. */
    runtimes_watch_node(MIN(sizes.local / 2, DEFAULT_MIB_MAX) / 2);
}
