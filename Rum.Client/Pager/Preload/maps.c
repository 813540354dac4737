#define _GNU_SOURCE
#include "maps.h"

#include <fcntl.h>

#include "kernel.h"

/* A line of /proc/PID/maps: START-END PERMISSIONS OFFSET MAJOR:MINOR INODE NAME */
enum { START, END, PERMISSIONS, MAJOR = 4, INODE = 6 };

/* Returns the field of the next letter. */
static int add_letter(struct mapping *mapping, int field, char letter)
{
    if (letter == (field == START ? '-' : field == MAJOR ? ':' : ' ')) return field + 1;
    uintptr_t digit = (uintptr_t)(letter >= 'a' ? letter - 'a' + 10 : letter - '0');
    if (field == START) mapping->start = mapping->start * 16 + digit;
    if (field == END) mapping->end = mapping->end * 16 + digit;
    if (field == PERMISSIONS) mapping->is_shared = letter == 's';
    if (field == MAJOR) mapping->major = mapping->major * 16 + digit;
    if (field == INODE) mapping->inode = mapping->inode * 10 + digit;
    return field;
}

int maps_visit(int (*visitor)(const struct mapping *, void *), void *argument)
{
    char text[1024] = {0};
    struct mapping mapping = {0};
    int field = START, result = 0;
    long maps = KERNEL(openat, AT_FDCWD, "/proc/thread-self/maps", O_RDONLY | O_CLOEXEC);
    for (long bytes; result == 0 && (bytes = KERNEL(read, maps, text, sizeof text)) > 0;) {
        for (long at = 0; result == 0 && at < bytes; at++) {
            if (text[at] != '\n') {
                field = add_letter(&mapping, field, text[at]);
                continue;
            }
            result = visitor(&mapping, argument);
            mapping = (struct mapping){0};
            field = START;
        }
    }
    KERNEL(close, maps);
    return result;
}
