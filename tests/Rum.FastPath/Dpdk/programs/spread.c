/* Writes pages in so many extents that each silo has some, says "filled", and reads them back after a line of input. */
#include <stdio.h>

#include "rum.h"

enum { Pages = 8192, Stride = 256 << 10 };

int main(void)
{
    char *memory = rum_init(NULL) == 0 ? rum_alloc((size_t)Pages * Stride) : NULL;
    for (size_t page = 0; memory && page < Pages; page++) *(size_t *)(memory + page * Stride) = ~page;
    if (!memory || rum_flush_cache() != 0) {
        fprintf(stderr, "%s\n", rum_last_error());
        return 2;
    }
    puts("filled");
    fflush(stdout);
    getchar();
    size_t wrong = 0;
    for (size_t page = 0; page < Pages; page++) wrong += *(size_t *)(memory + page * Stride) != ~page;
    printf("%zu pages are wrong\n", wrong);
    return wrong != 0;
}
