/*
 * Fills memory over so many seconds. Then it verifies and rewrites pages until a line arrives on
 * stdin, and at last verifies every byte. usage: occupy MIB SECONDS
 */
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

/* STRIDE is a prime, so its multiples visit every run. */
enum { RUN_WORDS = 8192, RUNS_PER_MIB = 16, STRIDE = 1000003, PAUSE_MS = 10 };

static uint64_t *memory, verified;

static void fill(size_t run, uint64_t version)
{
    for (size_t i = run * RUN_WORDS; i < (run + 1) * RUN_WORDS; i++) memory[i] = (i << 16) + version;
}

static void verify(size_t run, uint64_t version)
{
    for (size_t i = run * RUN_WORDS; i < (run + 1) * RUN_WORDS; i++) {
        if (memory[i] == (i << 16) + version) continue;
        dprintf(STDERR_FILENO, "FAILED: word %zu is wrong\n", i);
        _exit(1);
    }
    verified += RUN_WORDS * sizeof(uint64_t);
}

static size_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (size_t)now.tv_sec * 1000 + (size_t)now.tv_nsec / 1000000;
}

int main(int argc, char **argv)
{
    if (argc != 3) return 2;
    size_t runs = strtoul(argv[1], NULL, 10) * RUNS_PER_MIB, fill_ms = strtoul(argv[2], NULL, 10) * 1000, step = 0;
    if (runs == 0) return 2;
    memory = malloc(runs * RUN_WORDS * sizeof(uint64_t));
    if (memory == NULL) return 2;
    for (size_t start = now_ms(); step < runs; step++) {
        /* In order if it is paced: with huge pages, scattered stores would take all memory at once. */
        fill(fill_ms > 0 ? step : step * STRIDE % runs, 0);
        while (now_ms() - start < fill_ms * step / runs) poll(NULL, 0, PAUSE_MS);
    }
    dprintf(STDOUT_FILENO, "filled\n");
    for (struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN}; poll(&input, 1, PAUSE_MS) != 1; step++) {
        verify(step * STRIDE % runs, step / runs - 1);
        fill(step * STRIDE % runs, step / runs);
    }
    for (size_t end = step + runs; step < end; step++) verify(step * STRIDE % runs, step / runs - 1);
    printf("bytes_verified=%lu\n", verified);
    return 0;
}
