#define _GNU_SOURCE
#include "anonymous.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "kernel.h"
#include "maps.h"

int anonymous_file(int file)
{
    struct stat status = {0};
    return KERNEL(newfstatat, file, "", &status, AT_EMPTY_PATH) == 0 && S_ISCHR(status.st_mode)
        && status.st_rdev == makedev(1, 5) /* /dev/zero */
        && (KERNEL(fcntl, file, F_GETFL) & (O_WRONLY | O_PATH)) == 0;
}

/* Removes a mapping from the front of a range. Returns 1 when nothing is left, and -1 at a gap or a file. */
static int cover(const struct mapping *mapping, void *argument)
{
    struct mapping *range = argument;
    if (mapping->end <= range->start) return 0;
    if (mapping->start > range->start || mapping->inode != 0) return -1;
    range->start = mapping->end;
    return range->start >= range->end;
}

int anonymous_range(uintptr_t start, uintptr_t end)
{
    return start < end && maps_visit(cover, &(struct mapping){.start = start, .end = end}) == 1;
}
