/*
 * Invariant: a chunk that is a hole in the stored map, or in memory, reads as zeros. A bit is therefore stored before
 * the first write to its chunk, and cleared only after a discard that no write overlapped. Snapshots keep the order of
 * acknowledged writes, so the invariant holds in them too.
 */
#include "allocation.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stddef.h>

enum { CHUNK_SHIFT_MIN = 16, ZEROS_BYTES = 1 << 20 };

static struct chunk {
    atomic_bool written, preallocated; /* changed under the lock */
    atomic_uint writes;                /* in flight; raised under the lock */
    uint64_t discard;                  /* the last discard, unless a write has run since it began; under the lock */
} chunks[CHUNKS_MAX];

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct allocation_map map; /* the chunks' flags as bits; under the lock */
static uint64_t bytes, discards;
static unsigned shift = CHUNK_SHIFT_MIN;

/* The chunks first to end - 1. */
struct span {
    size_t first, end;
};

static size_t round_up(uint64_t offset)
{
    return (offset + (UINT64_C(1) << shift) - 1) >> shift;
}

static struct span touched_by(uint64_t offset, uint32_t length)
{
    return bytes == 0 || length == 0 ? (struct span){0, 0} : (struct span){offset >> shift, round_up(offset + length)};
}

static struct span covered_by(uint64_t offset, uint32_t length)
{
    uint64_t end = offset + length;
    if (bytes == 0) return (struct span){0, 0};
    return (struct span){round_up(offset), end == bytes ? round_up(end) : end >> shift};
}

static void adopt(const struct allocation_map *next, struct span changed)
{
    map = *next;
    for (size_t i = changed.first; i < changed.end; i++) {
        chunks[i].written = map.written[i / 8] >> i % 8 & 1;
        chunks[i].preallocated = map.preallocated[i / 8] >> i % 8 & 1;
    }
}

static int store(rum_file *volume, const struct allocation_map *next)
{
    int64_t result = rum_file_write(volume, bytes + offsetof(struct label, map), next, sizeof *next);
    return result < 0 ? (int)-result : 0;
}

void allocation_open(uint64_t disk_bytes, const struct allocation_map *stored)
{
    bytes = disk_bytes;
    while (round_up(bytes) > CHUNKS_MAX) shift++;
    adopt(stored, (struct span){0, round_up(bytes)});
}

static int begin_write(rum_file *volume, struct span span, bool preallocates)
{
    if (span.first == span.end) return 0;
    bool changes = false;
    int error = 0;
    pthread_mutex_lock(&lock);
    for (size_t i = span.first; i < span.end; i++) {
        chunks[i].writes++;
        chunks[i].discard = 0;
        changes |= !chunks[i].written || (preallocates && !chunks[i].preallocated);
    }
    if (changes) {
        struct allocation_map next = map;
        for (size_t i = span.first; i < span.end; i++) {
            next.written[i / 8] |= 1 << i % 8;
            if (preallocates) next.preallocated[i / 8] |= 1 << i % 8;
        }
        error = store(volume, &next);
        if (error == 0) adopt(&next, span);
    }
    pthread_mutex_unlock(&lock);
    return error;
}

int allocation_begin_write(rum_file *volume, uint64_t offset, uint32_t length)
{
    return begin_write(volume, touched_by(offset, length), false);
}

void allocation_end_write(uint64_t offset, uint32_t length)
{
    struct span span = touched_by(offset, length);
    for (size_t i = span.first; i < span.end; i++) chunks[i].writes--;
}

int allocation_discard(rum_file *volume, uint64_t offset, uint32_t length)
{
    struct span span = covered_by(offset, length);
    if (span.first >= span.end) return rum_file_discard(volume, offset, length);
    pthread_mutex_lock(&lock);
    uint64_t discard = ++discards;
    for (size_t i = span.first; i < span.end; i++) chunks[i].discard = chunks[i].writes == 0 ? discard : 0;
    pthread_mutex_unlock(&lock);

    int error = rum_file_discard(volume, offset, length);
    if (error != 0) return error;

    pthread_mutex_lock(&lock);
    struct allocation_map next = map;
    bool changes = false;
    for (size_t i = span.first; i < span.end; i++) {
        if (chunks[i].discard != discard || !chunks[i].written) continue;
        next.written[i / 8] &= ~(1 << i % 8);
        next.preallocated[i / 8] &= ~(1 << i % 8);
        changes = true;
    }
    /* Even a store that fails may take effect, so the next write must store its bit again. */
    adopt(&next, span);
    if (changes) error = store(volume, &next);
    pthread_mutex_unlock(&lock);
    return error;
}

int allocation_preallocate(rum_file *volume, uint64_t offset, uint32_t length)
{
    static char zeros[ZEROS_BYTES];
    int error = begin_write(volume, touched_by(offset, length), true);
    for (uint64_t at = offset, end = offset + length; at < end && error == 0; at += sizeof zeros) {
        int64_t result = rum_file_write(volume, at, zeros, end - at < sizeof zeros ? end - at : sizeof zeros);
        if (result < 0) error = (int)-result;
    }
    allocation_end_write(offset, length);
    return error;
}

int allocation_is_preallocated(uint64_t offset)
{
    return offset < bytes && chunks[offset >> shift].preallocated;
}

uint32_t allocation_run(uint64_t offset, uint32_t length, bool *hole)
{
    struct span span = touched_by(offset, length);
    bool written = chunks[span.first].written;
    size_t next = span.first + 1;
    while (next < span.end && chunks[next].written == written) next++;
    *hole = !written;
    return next < span.end ? (uint32_t)(((uint64_t)next << shift) - offset) : length;
}
