// What the C workloads share.
#pragma once

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

static inline void require(int condition, const char *what) {
    if (condition) return;
    perror(what);
    exit(1);
}

static inline void *allocate(size_t count, size_t size) {
    void *memory = calloc(count, size);
    require(memory != NULL, "calloc");
    return memory;
}

static inline uint32_t random_below(uint64_t *state, uint32_t limit) {
    *state = *state * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(((*state >> 32) * limit) >> 32);
}

// Close to Zipf's law: each power of two of ranks is equally likely. Ranks are scattered over all 2^bits values.
static inline uint32_t random_popular(uint64_t *state, uint32_t bits) {
    uint32_t lowest = 1U << random_below(state, bits);
    return ((lowest + random_below(state, lowest)) * 2654435761U) & ((1U << bits) - 1);
}
