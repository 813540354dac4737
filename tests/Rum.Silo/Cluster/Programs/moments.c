/*
 * A named segment whose content tells the one moment that it is from. Step s writes s into one of 1,024 pages, which
 * are spread over three extents, and flushes it.
 *   moments create NAME COPIES
 *   moments write NAME [STEPS]  prints "step S TIME_MS" after flushes, until its input ends or STEPS are done
 *   moments verify NAME         prints "moment S", or what is wrong
 */
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "rum.h"

enum { Words = 4096 / 8, Slots = 1024, Stride = 389, PagesApart = 40 };

static int failed(const char *what)
{
    printf("error %s: %s\n", what, rum_last_error());
    return 1;
}

static uint64_t *page_of(uint64_t *memory, uint64_t step)
{
    return memory + step * Stride % Slots * PagesApart * Words;
}

static uint64_t filler(uint64_t step, size_t word)
{
    return (step % Slots + 1) * 0x9e3779b97f4a7c15U + word;
}

static int create(const char *name, unsigned copies)
{
    HASH_TYPE key = rum_key(name);
    uint64_t *memory = rum_alloc_segment((size_t)Slots * PagesApart * Words * 8, &key, NULL, RUM_COPIES(copies));
    if (memory == NULL) return failed("rum_alloc_segment");
    for (uint64_t step = 1; step <= Slots; step++) {
        for (size_t word = 0; word < Words; word++) page_of(memory, step)[word] = word ? filler(step, word) : step;
    }
    return 0;
}

/* The newest step, if the pages hold exactly the last 1,024 steps up to it; otherwise 0. */
static uint64_t moment_of(uint64_t *memory)
{
    uint64_t newest = Slots;
    for (uint64_t step = 0; step < Slots; step++) {
        if (*page_of(memory, step) > newest) newest = *page_of(memory, step);
    }
    for (uint64_t step = newest - Slots + 1; step <= newest; step++) {
        for (size_t word = 0; word < Words; word++) {
            if (page_of(memory, step)[word] == (word ? filler(step, word) : step)) continue;
            printf("mixed: step %lu is there, but word %zu of step %lu is not\n", newest, word, step);
            return 0;
        }
    }
    return newest;
}

static int write_steps(uint64_t *memory, uint64_t step, uint64_t steps)
{
    struct pollfd input = {0, POLLIN, 0};
    for (uint64_t last = steps ? step + steps : UINT64_MAX; step < last && poll(&input, 1, steps ? 0 : 5) == 0;) {
        step++;
        *page_of(memory, step) = step;
        if (rum_flush(page_of(memory, step), 8) != 0) return failed("rum_flush");
        struct timespec now;
        clock_gettime(CLOCK_REALTIME, &now);
        printf("step %lu %ld\n", step, now.tv_sec * 1000 + now.tv_nsec / 1000000);
    }
    return 0;
}

static int is_busy(void)
{
    return strcmp(rum_error_name(rum_last_error_code()), "SegmentBusy") == 0;
}

static int open_and_run(const char *name, int writes, uint64_t steps)
{
    uint64_t *memory = rum_open(name, writes ? RUM_WRITE : RUM_READ, NULL);
    /* A writer that was killed keeps the segment until its lease ends. */
    while (memory == NULL && is_busy() && poll(NULL, 0, 50) == 0)
        memory = rum_open(name, RUM_WRITE, NULL);
    if (memory == NULL) return failed("rum_open");
    uint64_t moment = moment_of(memory);
    if (moment == 0) return 1;
    printf("moment %lu\n", moment);
    return writes ? write_steps(memory, moment, steps) : 0;
}

int main(int count, char **arguments)
{
    if (count < 3 || setvbuf(stdout, NULL, _IOLBF, 0) != 0) return 2;
    if (rum_init(NULL) != 0) return failed("rum_init");
    uint64_t number = count > 3 ? strtoul(arguments[3], NULL, 10) : 0;
    int wrong = strcmp(arguments[1], "create") == 0
                    ? create(arguments[2], (unsigned)number)
                    : open_and_run(arguments[2], strcmp(arguments[1], "write") == 0, number);
    return wrong || (rum_end() != 0 && failed("rum_end"));
}
