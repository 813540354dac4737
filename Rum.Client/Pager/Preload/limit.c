#define _GNU_SOURCE
#include "limit.h"

#include <string.h>
#include <sys/sysinfo.h>

#include "kernel.h"
#include "settings.h"
#include "text.h"

enum { GROUP_BYTES = 384, PATH_BYTES = GROUP_BYTES + 64, LIST_BYTES = 3072 };

/* Lowers a limit to that in a file of a cgroup and of its ancestors. The cgroup's name ends with its line. */
static uint64_t lower(uint64_t limit, const char *root, const char *group, const char *file)
{
    char path[PATH_BYTES], digits[NUMBER_BYTES], *start = stpcpy(path, root), *end = start;
    while (*group != 0 && *group != '\n' && end < start + GROUP_BYTES) *end++ = *group++;
    for (; end >= start; end = strrchr(path, '/')) {
        stpcpy(end, file);
        const char *text = text_read(path, digits, sizeof digits);
        uint64_t bytes = text_take_number(&text);
        if (bytes < limit) limit = bytes;
        *end = 0;
    }
    return limit;
}

/* In v1, the topmost cgroup that a container sees also knows the limits above it. */
static uint64_t lower_to_hidden(uint64_t limit, char *buffer)
{
    static const char label[] = "\nhierarchical_memory_limit ";
    const char *text = strstr(text_read("/sys/fs/cgroup/memory/memory.stat", buffer, LIST_BYTES), label);
    if (text == NULL) return limit;
    text += strlen(label);
    uint64_t bytes = text_take_number(&text);
    return bytes < limit ? bytes : limit;
}

static uint64_t find_limit(int with_soft)
{
    char list[LIST_BYTES];
    struct sysinfo machine = {0};
    uint64_t limit = KERNEL(sysinfo, &machine) == 0 ? machine.totalram * machine.mem_unit : UINT64_MAX;
    if (with_soft && settings.memory != 0 && settings.memory < limit) limit = settings.memory;
    const char *group = strstr(text_read("/proc/self/cgroup", list, sizeof list), ":memory:");
    if (group != NULL) {
        limit = lower(limit, "/sys/fs/cgroup/memory", group + strlen(":memory:"), "/memory.limit_in_bytes");
        return lower_to_hidden(limit, list);
    }
    group = strstr(list, "0::");
    if (group == NULL) return limit;
    group += strlen("0::");
    limit = lower(limit, "/sys/fs/cgroup", group, "/memory.max");
    return with_soft ? lower(limit, "/sys/fs/cgroup", group, "/memory.high") : limit;
}

uint64_t limit_bytes(void) { return find_limit(1); }

uint64_t limit_hard_bytes(void) { return find_limit(0); }
