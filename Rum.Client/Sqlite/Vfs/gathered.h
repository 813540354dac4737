/* Writes that wait to be sent together. They do not overlap, and lie in the buffer in their order. One thread. */
#ifndef RUM_SQLITE_GATHERED_H
#define RUM_SQLITE_GATHERED_H

#include <stdbool.h>

#include "vfs.h"

enum { GATHERED_PIECES_MAX = 256, GATHERED_BYTES_MAX = 1 << 20 };

struct gathered {
    char *buffer;
    int count;
    struct piece pieces[GATHERED_PIECES_MAX];
};

/* False: the others must be sent first, or there is no memory. */
bool gathered_add(struct gathered *writes, const void *from, int bytes, int64_t offset);

/* Where the highest ends in the file; 0 if there is none. */
int64_t gathered_end(const struct gathered *writes);

bool gathered_overlaps(const struct gathered *writes, int bytes, int64_t offset);

/* Copies them over a range that was read from the file. */
void gathered_overlay(const struct gathered *writes, char *to, int bytes, int64_t offset);

/* Drops what lies beyond a length. */
void gathered_truncate(struct gathered *writes, int64_t length);

#endif
