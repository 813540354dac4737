/* Writes a file by pieces of 1 MiB until it is refused, and says how many there are and why no more.
 * A second argument limits their number. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rum.h"

static char piece[1 << 20];

int main(int count, char **arguments)
{
    long most = count > 2 ? strtol(arguments[2], NULL, 10) : 1024;
    rum_dir *dir = rum_init(NULL) == 0 ? rum_dir_open("filler", RUM_WRITE, 0, 0) : NULL;
    rum_file *file = dir ? rum_file_open(dir, "all", 1) : NULL;
    if (!file) {
        fprintf(stderr, "%s\n", rum_last_error());
        return 2;
    }
    memset(piece, 1, sizeof piece);
    int pieces = 0;
    while (pieces < most && rum_file_write(file, (uint64_t)pieces * sizeof piece, piece, sizeof piece) == sizeof piece)
        pieces++;
    printf("%d written: %s\n", pieces, rum_last_error());
    return rum_file_close(file) | rum_dir_close(dir) | rum_end();
}
