/* The page that follows a disk's data. Numbers are little-endian. */
#ifndef RUM_DISK_LABEL_H
#define RUM_DISK_LABEL_H

#include <stdint.h>

enum { BITMAP_BYTES = 2016, CHUNKS_MAX = 8 * BITMAP_BYTES };

/* One bit for each chunk of the disk. */
struct allocation_map {
    uint8_t written[BITMAP_BYTES];      /* clear: the chunk is a hole */
    uint8_t preallocated[BITMAP_BYTES]; /* set: zeros that are written to it are stored */
};

/* Version 0.2 writes only the fields up to token, so each later field names the writer for which it is valid. */
struct label {
    char magic[8];
    uint64_t cluster, segment;
    uint64_t token;         /* of the last writer that found the disk intact, or accepted it */
    uint64_t stopped_token; /* of a writer that acknowledged no write after storing this */
    uint64_t map_token;     /* of the last writer that kept the map up to date */
    uint64_t extended_for;  /* cluster ^ segment when those two were stored, since a restore changes all tokens */
    uint64_t unused;
    struct allocation_map map;
};

_Static_assert(sizeof(struct label) == 4096, "the label is one page, so it is written atomically");

#endif
