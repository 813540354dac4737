/* capacity write|read MIB: writes a file in which each page has its own number, or only reads it, and checks it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rum.h"

enum { PAGES = 256, WORDS = 512 };

static uint64_t piece[PAGES][WORDS];

static int fail(const char *what, uint64_t at)
{
    printf("%s at %llu MiB: %s\n", what, (unsigned long long)at, rum_last_error());
    return 1;
}

int main(int count, char **arguments)
{
    if (count != 3)
        return 2;
    int writes = strcmp(arguments[1], "write") == 0;
    uint64_t pieces = strtoull(arguments[2], NULL, 10);
    rum_dir *dir = rum_init(NULL) == 0 ? rum_dir_open("store", RUM_WRITE, 0, 0) : NULL;
    rum_file *file = dir ? rum_file_open(dir, "data", writes) : NULL;
    if (!file)
        return fail("cannot open", 0);
    for (uint64_t at = 0; writes && at < pieces; at++) {
        for (uint64_t page = 0; page < PAGES; page++)
            piece[page][0] = at * PAGES + page + 1;
        if (rum_file_write(file, at * sizeof piece, piece, sizeof piece) != sizeof piece)
            return fail("cannot write", at);
    }
    for (uint64_t at = 0; at < pieces; at++) {
        if (rum_file_read(file, at * sizeof piece, piece, sizeof piece) != sizeof piece)
            return fail("cannot read", at);
        for (uint64_t page = 0; page < PAGES; page++)
            if (piece[page][0] != at * PAGES + page + 1)
                return fail("wrong data", at);
    }
    return rum_file_close(file) | rum_dir_close(dir) | rum_end();
}
