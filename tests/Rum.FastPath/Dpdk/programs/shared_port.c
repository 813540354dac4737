/*
 * Rewrites and verifies 12 MiB of remote memory and a remote file, with contents that depend on its argument. Each line
 * of input is "DRIVER MARK": it goes on until both have gone over that driver alone for a whole pass, and prints MARK.
 * The line "workers N" goes on until N workers have started and the memory has gone over DPDK alone.
 */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rum.h"

enum { Pages = 3072, FilePages = 16, Words = 4096 / sizeof(uint64_t) };

struct received {
    long long over_driver, all;
};

static uint64_t *memory;
static rum_file *file;
static uint64_t seed, passes;

static void fail(const char *why)
{
    fprintf(stderr, "pass %lu: %s\n", passes, why);
    exit(1);
}

static uint64_t word_at(size_t index, uint64_t pass) { return (seed << 48 | pass << 32 | index) * 0x9e3779b97f4a7c15u; }

static void rewrite(uint64_t *words, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (passes > 0 && words[i] != word_at(i, passes - 1)) fail("a word is wrong");
        words[i] = word_at(i, passes);
    }
}

static void pass(void)
{
    static uint64_t buffer[FilePages * Words];
    rewrite(memory, (size_t)Pages * Words);
    memset(buffer, 0, sizeof buffer);
    if (passes > 0 && rum_file_read(file, 0, buffer, sizeof buffer) != sizeof buffer) fail(rum_last_error());
    rewrite(buffer, (size_t)FilePages * Words);
    if (rum_file_write(file, 0, buffer, sizeof buffer) != sizeof buffer) fail(rum_last_error());
    passes++;
}

static long long counter(const char *group, const char *driver)
{
    char name[64];
    snprintf(name, sizeof name, "\"%s_bytes_received\":", driver);
    const char *at = strstr(group, name);
    if (!at) fail("the statistics do not name that driver");
    return strtoll(at + strlen(name), NULL, 10);
}

/* The bytes received so far for a group of the statistics. */
static struct received received(const char *group, const char *driver)
{
    static char json[8192];
    rum_stats_json(json, sizeof json);
    const char *at = strstr(json, group);
    if (!at) fail("the statistics do not have that group");
    return (struct received){counter(at, driver), counter(at, "udp") + counter(at, "dpdk") + counter(at, "agent")};
}

static int went_over_driver(struct received before, struct received after, long long pages)
{
    long long bytes = after.over_driver - before.over_driver;
    return bytes >= pages * 4096 && bytes == after.all - before.all;
}

static void run_with_workers(long workers)
{
    static char json[8192];
    do {
        pass();
        rum_stats_json(json, sizeof json);
    } while (strtol(strchr(strstr(json, "\"workers\""), ':') + 1, NULL, 10) != workers);
    struct received before = received("\"network\"", "dpdk");
    pass();
    if (!went_over_driver(before, received("\"network\"", "dpdk"), Pages / 4)) fail("pages did not go over DPDK");
}

int main(int count, char **arguments)
{
    if (count != 2) return 2;
    seed = strtoull(arguments[1], NULL, 10);
    memory = rum_init(NULL) == 0 ? rum_alloc((size_t)Pages * 4096) : NULL;
    rum_dir *directory = memory ? rum_dir_open(arguments[1], RUM_WRITE, 0, 0) : NULL;
    file = directory ? rum_file_open(directory, "words", 1) : NULL;
    if (!file) fail(rum_last_error());
    pass();
    for (char driver[16], mark[32]; scanf("%15s %31s", driver, mark) == 2;) {
        int done = strcmp(driver, "workers") == 0;
        if (done) run_with_workers(strtol(mark, NULL, 10));
        while (!done) {
            struct received pager = received("\"network\"", driver), files = received("\"files\"", driver);
            pass();
            done = went_over_driver(pager, received("\"network\"", driver), Pages / 4) &&
                   went_over_driver(files, received("\"files\"", driver), FilePages);
        }
        puts(mark);
        fflush(stdout);
    }
    return rum_end();
}
