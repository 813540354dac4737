#include "gathered.h"

#include <stdlib.h>
#include <string.h>

static int64_t end_of(const struct piece *piece) { return piece->offset + piece->bytes; }

static bool overlaps(const struct piece *piece, int bytes, int64_t offset)
{
    return offset < end_of(piece) && offset + bytes > piece->offset;
}

bool gathered_add(struct gathered *writes, const void *from, int bytes, int64_t offset)
{
    struct piece target = {.offset = offset};
    int index = 0;
    for (; index < writes->count; index++) {
        const struct piece *piece = &writes->pieces[index];
        /* Only the last one has room to grow in the buffer. */
        int64_t inside = index == writes->count - 1 ? offset : offset + bytes;
        if (offset >= piece->offset && inside <= end_of(piece)) {
            target = *piece;
            break;
        }
        if (overlaps(piece, bytes, offset)) return false;
        target.start = piece->start + piece->bytes;
    }
    int skipped = (int)(offset - target.offset);
    if (index == GATHERED_PIECES_MAX || bytes > GATHERED_BYTES_MAX - target.start - skipped) return false;
    if (writes->buffer == NULL) writes->buffer = malloc(GATHERED_BYTES_MAX);
    if (writes->buffer == NULL) return false;
    memcpy(writes->buffer + target.start + skipped, from, (size_t)bytes);
    if (target.bytes < skipped + bytes) target.bytes = skipped + bytes;
    writes->pieces[index] = target;
    writes->count += index == writes->count;
    return true;
}

int64_t gathered_end(const struct gathered *writes)
{
    int64_t end = 0;
    for (int i = 0; i < writes->count; i++)
        if (end < end_of(&writes->pieces[i])) end = end_of(&writes->pieces[i]);
    return end;
}

bool gathered_overlaps(const struct gathered *writes, int bytes, int64_t offset)
{
    for (int i = 0; i < writes->count; i++)
        if (overlaps(&writes->pieces[i], bytes, offset)) return true;
    return false;
}

void gathered_overlay(const struct gathered *writes, char *to, int bytes, int64_t offset)
{
    for (const struct piece *piece = writes->pieces; piece < writes->pieces + writes->count; piece++) {
        int64_t first = offset > piece->offset ? offset : piece->offset;
        int64_t end = offset + bytes < end_of(piece) ? offset + bytes : end_of(piece);
        if (first >= end) continue;
        memcpy(to + (first - offset), writes->buffer + piece->start + (first - piece->offset), (size_t)(end - first));
    }
}

void gathered_truncate(struct gathered *writes, int64_t length)
{
    int kept = 0;
    for (int i = 0; i < writes->count; i++) {
        struct piece piece = writes->pieces[i];
        if (piece.offset >= length) continue;
        if (end_of(&piece) > length) piece.bytes = (int)(length - piece.offset);
        writes->pieces[kept++] = piece;
    }
    writes->count = kept;
}
