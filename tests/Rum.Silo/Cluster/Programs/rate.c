/*
 * For each line, a number of milliseconds, it loads random pages of 32 MiB for so long and says how many loads that
 * were.
 */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "rum.h"

enum { Pages = 8192 };

static double now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * 1e3 + t.tv_nsec / 1e6;
}

int main(void)
{
    volatile unsigned char *memory = rum_init(NULL) == 0 ? rum_alloc((size_t)Pages * 4096) : NULL;
    if (!memory) {
        fprintf(stderr, "%s\n", rum_last_error());
        return 2;
    }
    for (size_t page = 0; page < Pages; page++) memory[page * 4096] = 1;
    puts("filled");
    fflush(stdout);
    char line[32];
    uint64_t random = 88172645463325252u;
    while (fgets(line, sizeof line, stdin)) {
        double end = now_ms() + atof(line);
        unsigned long loads = 0, wrong = 0;
        while (now_ms() < end) {
            random ^= random << 13;
            random ^= random >> 7;
            random ^= random << 17;
            wrong += memory[random % Pages * 4096] != 1;
            loads++;
        }
        printf("loads %lu wrong %lu\n", loads, wrong);
        fflush(stdout);
    }
    return rum_end();
}
