/*
 * Leaves the machine almost no free memory, and then writes and verifies more memory than is left. Between the passes
 * it stops itself, so that its caller can kill a silo or turn swap off.
 *
 *   pressure SPARE_MIB DATA_MIB
 */
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

static size_t available_bytes(void)
{
    char line[128];
    size_t bytes = 0;
    FILE *info = fopen("/proc/meminfo", "re");
    if (info == NULL) return 0;
    while (fgets(line, sizeof line, info))
        if (strncmp(line, "MemAvailable:", 13) == 0) bytes = strtoull(line + 13, NULL, 10) << 10;
    fclose(info);
    return bytes;
}

static void *map(size_t bytes)
{
    void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (memory != MAP_FAILED) return memory;
    perror("mmap");
    exit(2);
}

/* Each page starts with the text "SWAPTEXT", which run.sh looks for on the silos. */
static uint64_t word_at(size_t index, uint64_t pass)
{
    return index % 512 == 0 ? 0x5458455450415753u : (index + 1) * 0x9e3779b97f4a7c15u + pass;
}

/* Verifies what the pass before has written, and overwrites it. */
static void run_pass(uint64_t *data, size_t words, uint64_t pass)
{
    for (size_t i = 0; i < words; i++) {
        if (pass > 0 && data[i] != word_at(i, pass - 1)) {
            fprintf(stderr, "word %zu is wrong in pass %d\n", i, (int)pass);
            exit(1);
        }
        data[i] = word_at(i, pass);
    }
}

int main(int count, char **words)
{
    if (count != 3) return 2;
    size_t spare = strtoull(words[1], NULL, 10) << 20, bytes = strtoull(words[2], NULL, 10) << 20;
    size_t ballast_bytes = available_bytes() - spare;
    void *ballast = map(ballast_bytes);
    if (mlock(ballast, ballast_bytes) != 0) {
        perror("mlock");
        return 2;
    }
    uint64_t *data = map(bytes);
    run_pass(data, bytes / sizeof *data, 0);
    raise(SIGSTOP);
    run_pass(data, bytes / sizeof *data, 1);
    munmap(ballast, ballast_bytes);
    raise(SIGSTOP);
    run_pass(data, bytes / sizeof *data, 2);
    return 0;
}
