#define _GNU_SOURCE
#include "text.h"

#include <fcntl.h>
#include <string.h>

#include "kernel.h"

uint64_t text_take_number(const char **text)
{
    const char *start = *text;
    uint64_t number = 0;
    for (; **text >= '0' && **text <= '9'; ++*text)
        number = number >= UINT64_MAX / 10 ? UINT64_MAX : number * 10 + (uint64_t)(**text - '0');
    return *text == start ? UINT64_MAX : number;
}

char *text_put_number(char *to, uint64_t number)
{
    char digits[NUMBER_BYTES] = {0}, *first = digits + sizeof digits - 1;
    do *--first = (char)('0' + number % 10);
    while ((number /= 10) > 0);
    return stpcpy(to, first);
}

void text_copy(char *to, size_t capacity, const char *from)
{
    while (--capacity > 0 && *from != 0) *to++ = *from++;
    *to = 0;
}

char *text_variable(char *const environment[], const char *name)
{
    for (size_t length = strlen(name); environment != NULL && *environment != NULL; environment++)
        if (strncmp(*environment, name, length) == 0 && (*environment)[length] == '=') return *environment + length + 1;
    return NULL;
}

char *text_read(const char *path, char *to, size_t capacity)
{
    memset(to, 0, capacity);
    long file = KERNEL(openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC);
    if (file < 0) return to;
    KERNEL(read, file, to, capacity - 1);
    KERNEL(close, file);
    return to;
}
