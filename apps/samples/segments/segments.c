/*
 * Copies a file into a named segment, or a named segment to standard output.
 * usage: segments put NAME FILE | segments get NAME
 */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "rum.h"

enum { Chunk = 1 << 16 };

/* The segment starts with the length, because its size is rounded up to pages. */
struct content {
    size_t length;
    char bytes[];
};

/* System calls cannot take page faults on every machine, so the bytes pass through local memory. */
static char buffer[Chunk];

static int failed(const char *why)
{
    (void)fprintf(stderr, "segments: %s\n", why);
    return 1;
}

static int put(const char *name, FILE *file)
{
    struct stat about;
    if (fstat(fileno(file), &about) != 0 || !S_ISREG(about.st_mode)) return failed("FILE must be a regular file");
    size_t size = (size_t)about.st_size;
    struct content *segment = rum_create(name, sizeof *segment + size, 0);
    if (segment == NULL) return failed(rum_last_error());
    while (segment->length < size) {
        size_t count = fread(buffer, 1, size - segment->length < Chunk ? size - segment->length : Chunk, file);
        if (count == 0) return failed("the file cannot be read to its end");
        memcpy(segment->bytes + segment->length, buffer, count);
        segment->length += count;
    }
    return 0;
}

static int get(const char *name)
{
    size_t size = 0;
    const struct content *segment = rum_open(name, RUM_READ, &size);
    if (segment == NULL) return failed(rum_last_error());
    if (size < sizeof *segment || segment->length > size - sizeof *segment)
        return failed("this segment was not written by segments put");
    for (size_t at = 0; at < segment->length; at += Chunk) {
        size_t count = segment->length - at < Chunk ? segment->length - at : Chunk;
        memcpy(buffer, segment->bytes + at, count);
        if (fwrite(buffer, 1, count, stdout) != count) return failed("standard output cannot be written");
    }
    return fflush(stdout) != 0 && failed("standard output cannot be written");
}

int main(int count, char **arguments)
{
    int puts_file = count == 4 && strcmp(arguments[1], "put") == 0;
    if (!puts_file && (count != 3 || strcmp(arguments[1], "get") != 0)) {
        (void)fputs("usage: segments put NAME FILE | segments get NAME\n", stderr);
        return 2;
    }
    if (rum_init(NULL) != 0) return failed(rum_last_error());
    FILE *file = puts_file ? fopen(arguments[3], "rb") : NULL;
    if (puts_file && file == NULL) {
        perror(arguments[3]);
        return 1;
    }
    int status = puts_file ? put(arguments[2], file) : get(arguments[2]);
    if (file != NULL) (void)fclose(file);
    return rum_end() != 0 ? failed(rum_last_error()) : status;
}
