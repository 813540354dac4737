/*
 * In a cgroup, .NET limits its heap to 75% of the cgroup's memory. That limit is raised, and the collector takes the
 * former one for the size of physical memory. It then compacts before garbage would have to be paged.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "runtimes.h"
#include "settings.h"

/* coreclr_initialize of coreclrhost.h. The properties include those of runtimeconfig.json. */
typedef int initializer(const char *, const char *, int, const char **, const char **, void **, unsigned *);

static initializer *next;

/*
 * This setting has no property, and the runtime passes its variables on. Leading zeros mark the value as RUM's, so that
 * a child can remove it. Programs that are compiled ahead of time, such as the pager, ignore this prefix.
 */
static const char PHYSICAL[] = "COMPlus_GCTotalPhysicalMemory", MARK[] = "0X0000";

/* Parts of the names of both properties and variables. With large pages, the whole limit is committed at once. */
static const char *const SIZES[] = {"HeapHardLimit", "TotalPhysicalMemory", "RegionRange", "LargePages", NULL};

static int has_size(int count, const char **keys)
{
    for (int i = 0; i < count; i++)
        if (runtimes_mentions(keys[i], SIZES)) return 1;
    for (char **variable = environ; variable != NULL && *variable != NULL; variable++)
        if ((strncmp(*variable, "DOTNET_", strlen("DOTNET_")) == 0
             || strncmp(*variable, "COMPlus_", strlen("COMPlus_")) == 0)
            && runtimes_mentions(*variable, SIZES))
            return 1;
    return 0;
}

static int initialize_larger(const char *path, const char *name, int count, const char **keys, const char **values,
                             void **host, unsigned *domain)
{
    struct heap_sizes sizes;
    if (has_size(count, keys) || !runtimes_measure(&sizes) || sizes.local == sizes.machine)
        return next(path, name, count, keys, values, host, domain);
    char limit[32], physical[32];
    snprintf(limit, sizeof limit, "%zu", sizes.heap << 20);
    snprintf(physical, sizeof physical, "%s%zx", MARK, (sizes.local << 20) / 4 * 3);
    if (settings.children) setenv(PHYSICAL, physical, 1);
    const char *all_keys[count + 1], *all_values[count + 1];
    for (int i = 0; i <= count; i++) {
        all_keys[i] = i < count ? keys[i] : "System.GC.HeapHardLimit";
        all_values[i] = i < count ? values[i] : limit;
    }
    return next(path, name, count + 1, all_keys, all_values, host, domain);
}

void runtimes_forget_dotnet(void)
{
    const char *value = getenv(PHYSICAL);
    if (value == NULL || strncmp(value, MARK, strlen(MARK)) != 0) return;
    /* A shell has an unsetenv of its own, which is not ready yet. */
    ((int (*)(const char *))dlsym(RTLD_NEXT, "unsetenv"))(PHYSICAL);
}

void *runtimes_wrap_dotnet(void *initialize)
{
    if (next != NULL) return initialize;
    next = (initializer *)initialize;
    return (void *)initialize_larger;
}
