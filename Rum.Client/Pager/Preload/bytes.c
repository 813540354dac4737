/*
 * The string functions of this library. The C library's read thresholds from its own anonymous memory, which the mover
 * may just have taken away, and in a static program there is no C library to call.
 */
#include <stddef.h>

void *memcpy(void *to, const void *from, size_t bytes)
{
    void *at = to;
    __asm__ volatile("rep movsb" : "+D"(at), "+S"(from), "+c"(bytes) : : "memory");
    return to;
}

void *memset(void *to, int value, size_t bytes)
{
    void *at = to;
    __asm__ volatile("rep stosb" : "+D"(at), "+c"(bytes) : "a"(value) : "memory");
    return to;
}

void *memchr(const void *start, int value, size_t bytes)
{
    for (const unsigned char *at = start; bytes > 0; at++, bytes--)
        if (*at == (unsigned char)value) return (void *)at;
    return NULL;
}

int memcmp(const void *one, const void *other, size_t bytes)
{
    for (const unsigned char *a = one, *b = other; bytes > 0; a++, b++, bytes--)
        if (*a != *b) return *a - *b;
    return 0;
}

size_t strlen(const char *text)
{
    size_t length = 0;
    while (text[length] != 0) length++;
    return length;
}

int strncmp(const char *a, const char *b, size_t most)
{
    for (; most > 0; a++, b++, most--)
        if (*a != *b || *a == 0) return (unsigned char)*a - (unsigned char)*b;
    return 0;
}

char *strstr(const char *text, const char *part)
{
    for (size_t length = strlen(part); strncmp(text, part, length) != 0; text++)
        if (*text == 0) return NULL;
    return (char *)text;
}

char *strrchr(const char *text, int letter)
{
    for (size_t end = strlen(text) + 1; end > 0; end--)
        if (text[end - 1] == (char)letter) return (char *)text + end - 1;
    return NULL;
}

char *stpcpy(char *to, const char *from)
{
    while ((*to = *from++) != 0) to++;
    return to;
}
