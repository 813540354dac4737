/*
 * "fill": writes so many MiB, and frees them. "look": allocates as many, and says how many pages that nobody has
 * written aren't zeros. Arguments: which, and the MiB.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rum.h"

int main(int count, char **arguments)
{
    if (count != 3) return 64;
    size_t bytes = (size_t)atol(arguments[2]) << 20;
    unsigned char *memory = rum_init(NULL) == 0 ? rum_alloc(bytes) : NULL;
    if (!memory) {
        fprintf(stderr, "%s\n", rum_last_error());
        return 2;
    }
    if (strcmp(arguments[1], "fill") == 0) {
        memset(memory, 0xA7, bytes);
    } else {
        size_t left = 0;
        for (size_t at = 0; at < bytes; at += 4096) {
            for (size_t i = 0; i < 4096; i++) {
                if (memory[at + i] == 0) continue;
                left++;
                break;
            }
        }
        printf("%zu pages looked at, %zu left by others\n", bytes / 4096, left);
    }
    rum_free(memory);
    return rum_end();
}
