/* Versions of the name "prices". The first page describes all other bytes, so a reader finds any mix of two. */
#ifndef VERSIONS_H
#define VERSIONS_H

#include "../../../Rum.Client/Native/programs/check.h"

enum { STRIPES = 16 };

struct header {
    uint64_t size, digest, seeds[STRIPES];
};

static inline size_t stripe_of(size_t size) { return (size - PAGE) / STRIPES; }

static inline uint64_t digest_of(const struct header *header)
{
    uint64_t digest = header->size;
    for (int i = 0; i < STRIPES; i++) digest = mix(digest ^ header->seeds[i]);
    return digest;
}

/* Checks every byte, and returns the version's digest. */
static inline uint64_t check_version(const void *version, size_t size)
{
    const struct header *header = version;
    const char *bytes = version;
    CHECK(version != NULL, "no version");
    CHECK(header->size == size && header->digest == digest_of(header), "the header of %zu bytes", size);
    verify(header + 1, PAGE - sizeof *header, header->digest);
    for (size_t i = 0; i < STRIPES; i++) verify(bytes + PAGE + i * stripe_of(size), stripe_of(size), header->seeds[i]);
    return header->digest;
}

static inline void report(const char *what, uint64_t version, uint64_t digest)
{
    printf("%s %llu %llx\n", what, (unsigned long long)version, (unsigned long long)digest);
    CHECK(fflush(stdout) == 0, "fflush");
}

#endif
