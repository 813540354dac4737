/*
 * The program that runs through every scenario. In each round it verifies every byte of its named segments, rewrites
 * and flushes them, and allocates and frees one more. When it is restarted, it continues with what the silos hold.
 * Its argument is a number of MiB to allocate in addition.
 *
 * Lines on stdout, as in kvs_client.py: "round N stall MS", "resumed N" (the oldest round found), "WRONG ...".
 */
#include <rum.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* 6 MiB on 24 shards, more than the cache holds. */
enum { Segments = 24, Pages = 64, Words = 512, Bytes = Pages * Words * 8, PauseUs = 500000 };

static volatile uint64_t *segments[Segments];
static uint64_t rounds[Segments][Pages];
static int64_t last_ms, stall_ms;
static long ballast_mib;

/* Ends a step. The longest step of a round is its stall. */
static void step(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    int64_t ms = now.tv_sec * 1000 + now.tv_nsec / 1000000;
    if (ms - last_ms > stall_ms) stall_ms = ms - last_ms;
    last_ms = ms;
}

static void fail(const char *call)
{
    printf("failed: %s: %s\n", call, rum_last_error());
    _exit(2);
}

static uint64_t word_of(uint64_t round, int segment, int page, int word)
{
    uint64_t place = ((uint64_t)segment * Pages + page) * Words + word;
    return word == 0 ? round : (round << 32 | place) * 0x9e3779b97f4a7c15U;
}

static void verify(int segment, int page)
{
    for (int word = 0; word < Words; word++) {
        if (segments[segment][page * Words + word] == word_of(rounds[segment][page], segment, page, word)) continue;
        printf("WRONG segment %d page %d word %d\n", segment, page, word);
        _exit(1);
    }
}

/* Opens or creates a segment, and returns the oldest round in it. */
static uint64_t open_segment(int segment)
{
    char name[] = {'t', 'e', 's', 't', '-', (char)('a' + segment), 0};
    HASH_TYPE key = rum_key(name);
    while ((segments[segment] = rum_open(name, RUM_WRITE, NULL)) == NULL) {
        segments[segment] = rum_alloc_segment(Bytes, &key, NULL, 0);
        if (segments[segment] != NULL) return 0;
        printf("waiting for %s: %s\n", name, rum_last_error());
        sleep(1);
    }
    uint64_t oldest = UINT64_MAX;
    for (int page = 0; page < Pages; page++) {
        rounds[segment][page] = segments[segment][(ptrdiff_t)page * Words];
        if (rounds[segment][page] < oldest) oldest = rounds[segment][page];
    }
    return oldest;
}

/* Only a scenario that fills the silos on purpose accepts that. */
static int is_full(void)
{
    return ballast_mib > 0 && strcmp(rum_error_name(rum_last_error_code()), "OutOfMemory") == 0;
}

/* Takes capacity, in small segments that spread evenly. Those of an earlier run stay. */
static void add_ballast(void)
{
    for (long i = 0; i < ballast_mib / 4; i++) {
        char name[] = {'b', (char)('a' + i / 26), (char)('a' + i % 26), 0};
        HASH_TYPE key = rum_key(name);
        void *ballast = rum_open(name, RUM_READ, NULL);
        if (ballast == NULL) ballast = rum_alloc_segment(4 << 20, &key, NULL, 0);
        if (ballast == NULL || rum_close(ballast) != 0) fail("ballast");
    }
}

static void run_round(uint64_t round)
{
    for (int segment = 0; segment < Segments; segment++) {
        for (int page = 0; page < Pages; page++) {
            if (rounds[segment][page] != 0) verify(segment, page);
            for (int word = 0; word < Words; word++)
                segments[segment][page * Words + word] = word_of(round, segment, page, word);
            rounds[segment][page] = round;
            step();
        }
        if (rum_flush((const void *)segments[segment], Bytes) != 0) fail("rum_flush");
        step();
    }
    void *extra = rum_alloc_segment(Bytes, NULL, NULL, 0);
    if (extra == NULL && !is_full()) fail("rum_alloc_segment");
    step();
    if (extra != NULL && rum_free(extra) != 0) fail("rum_free");
    step();
}

int main(int count, char **arguments)
{
    ballast_mib = count > 1 ? strtol(arguments[1], NULL, 10) : 0;
    if (setvbuf(stdout, NULL, _IOLBF, 0) != 0) return 2;
    while (rum_init(NULL) != 0) {
        printf("waiting for the silos: %s\n", rum_last_error());
        sleep(1);
    }
    uint64_t oldest = UINT64_MAX;
    for (int segment = 0; segment < Segments; segment++) {
        uint64_t found = open_segment(segment);
        if (found < oldest) oldest = found;
    }
    add_ballast();
    printf("resumed %llu\n", (unsigned long long)oldest);
    for (uint64_t round = oldest + 1;; round++) {
        step();
        stall_ms = 0;
        run_round(round);
        printf("round %llu stall %lld\n", (unsigned long long)round, (long long)stall_ms);
        usleep(PauseUs);
    }
}
