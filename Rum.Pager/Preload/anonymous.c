#define _GNU_SOURCE
#include "anonymous.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "kernel.h"

/* A line of /proc/PID/maps: START-END PERMISSIONS OFFSET DEVICE INODE NAME */
enum { START, END, INODE = 5, NAME };

struct line {
    int field;
    uintptr_t numbers[NAME];
};

int anonymous_file(int file)
{
    struct stat status = {0};
    return KERNEL(newfstatat, file, "", &status, AT_EMPTY_PATH) == 0 && S_ISCHR(status.st_mode)
        && status.st_rdev == makedev(1, 5) /* /dev/zero */
        && (KERNEL(fcntl, file, F_GETFL) & (O_WRONLY | O_PATH)) == 0;
}

/* Of the inode, it matters only whether it is 0. */
static void add_letter(struct line *line, char letter)
{
    if (line->field == NAME) return;
    uintptr_t *number = &line->numbers[line->field];
    if (letter == (line->field == START ? '-' : ' ')) line->field++;
    else *number = *number * 16 + (uintptr_t)(letter >= 'a' ? letter - 'a' + 10 : letter - '0');
}

static int is_covered(long maps, uintptr_t start, uintptr_t end)
{
    char text[1024] = {0};
    struct line line = {0};
    for (long bytes; (bytes = KERNEL(read, maps, text, sizeof text)) > 0;) {
        for (long at = 0; at < bytes; at++) {
            if (text[at] != '\n') {
                add_letter(&line, text[at]);
                continue;
            }
            if (line.numbers[END] > start) {
                if (line.numbers[START] > start || line.numbers[INODE] != 0) return 0;
                start = line.numbers[END];
                if (start >= end) return 1;
            }
            line = (struct line){0};
        }
    }
    return 0;
}

int anonymous_range(uintptr_t start, uintptr_t end)
{
    long maps = start < end ? KERNEL(openat, AT_FDCWD, "/proc/thread-self/maps", O_RDONLY | O_CLOEXEC) : -1;
    if (maps < 0) return 0;
    int covered = is_covered(maps, start, end);
    KERNEL(close, maps);
    return covered;
}
