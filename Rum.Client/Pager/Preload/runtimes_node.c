/* Node.js limits its old generation to about half of local memory, and to 4 GiB. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "runtimes.h"

enum { DEFAULT_MIB_MAX = 4 << 10, FIRST_LIMIT_MIB = 256, GROWTH_PERCENT_MIN = 30, GROWTH_PERCENT_MAX = 300 };

/* A size from a file, as with --env-file, is not seen here. Node.js applies it later, so it still wins. */
static int has_size(void)
{
    static const char *const names[] = {"old-space-size", "old_space_size", "heap-size", "heap_size", NULL};
    char *arguments = runtimes_read("/proc/self/cmdline");
    int found = runtimes_mentions(arguments, names) || runtimes_mentions(getenv("NODE_OPTIONS"), names);
    free(arguments);
    return found;
}

/*
 * Under a high limit V8 lets the heap grow by up to 300% between collections. A heap that fitted the default limit must
 * stay within two thirds of local memory. 0 leaves the choice to V8.
 */
static long growth_percent(size_t local)
{
    long percent = (long)local * 200 / 3 / DEFAULT_MIB_MAX - 100;
    return percent >= GROWTH_PERCENT_MAX ? 0 : percent < GROWTH_PERCENT_MIN ? GROWTH_PERCENT_MIN : percent;
}

/* Under a high limit V8's first full collection ignores how much memory there is. 0 leaves the choice to V8. */
static size_t first_limit(size_t local)
{
    return local / 4 < FIRST_LIMIT_MIB ? local / 4 : 0;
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
    char flags[128];
    snprintf(flags, sizeof flags, "--max-old-space-size=%zu --initial-old-space-size=%zu --heap-growing-percent=%ld",
             sizes.heap, first_limit(sizes.local), growth_percent(sizes.local));
    set_flags(flags);
}
