/*
 * Files on remote memory: the C names over rum_managed_file_*. Buffers in remote memory are copied through local ones
 * here, because a fault inside managed code would keep its collector waiting for the pager, which waits for the
 * collector.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "../../../include/rum.h"
#include "entry.h"
#include "fault.h"
#include "host.h"
#include "shared.h"
#include "volume.h"

#define EXPORT __attribute__((visibility("default")))

/* A function that hears of an end may begin the next operation, which may end at once, and so on: so deep at most. */
enum { PIECE = 1 << 20, DEPTH_MAX = 16 };

static const char Remote[] =
    "the buffer is remote memory: rum_file_read and rum_file_write accept that, but asynchronous calls need local "
    "memory.";

EXPORT rum_dir *rum_dir_open(const char *name, int mode, unsigned flags, double wait_seconds)
{
    if (mode != RUM_READ && mode != RUM_WRITE) {
        rum_fail(RUM_ERROR_INVALID_ARGUMENT, "a directory must be opened with RUM_READ or RUM_WRITE.");
        return NULL;
    }
    char *copy = rum_refused() ? NULL : rum_local_copy(name);
    void *dir = copy == NULL ? NULL
                             : MANAGED(rum_managed_dir_open(copy, mode == RUM_WRITE, flags,
                                                            wait_seconds > 0 ? (int64_t)(wait_seconds * 1000) : 0));
    free(copy);
    return dir;
}

EXPORT int rum_dir_close(rum_dir *dir)
{
    int error = rum_refused();
    return error ? error : MANAGED(rum_managed_dir_close(dir));
}

EXPORT int rum_dir_delete(const char *name)
{
    int error = rum_refused();
    if (error) return error;
    char *copy = rum_local_copy(name);
    if (copy == NULL) return RUM_ERROR_INTERNAL;
    error = MANAGED(rum_managed_dir_delete(copy));
    free(copy);
    return error;
}

EXPORT int rum_dir_list(rum_dir *dir, const char *prefix, int (*each)(void *state, const char *name, uint64_t length),
                        void *state)
{
    int error = rum_refused();
    char *copy = error ? NULL : rum_local_copy(prefix), *list = NULL;
    int64_t have = 0, need = copy == NULL ? -RUM_ERROR_INTERNAL : 1;
    while (need > have) {
        free(list);
        have = need + 4096;
        list = malloc((size_t)have);
        need = list == NULL ? -rum_fail(RUM_ERROR_INTERNAL, "this process is out of local memory.")
                            : MANAGED(rum_managed_dir_list(dir, copy, list, have));
    }
    for (int64_t at = 0; at < need;) {
        uint64_t length;
        uint16_t bytes;
        char *name = list + at;
        memcpy(&length, list + at, sizeof length);
        memcpy(&bytes, list + at + 16, sizeof bytes);
        memmove(name, list + at + 18, bytes);
        name[bytes] = 0;
        at += 18 + bytes;
        if (each(state, name, length) != 0) break;
    }
    free(list);
    free(copy);
    return error ? error : need < 0 ? (int)-need : 0;
}

EXPORT rum_file *rum_file_open(rum_dir *dir, const char *name, int create)
{
    char *copy = rum_refused() ? NULL : rum_local_copy(name);
    void *file = copy == NULL ? NULL : MANAGED(rum_managed_file_open(dir, copy, create));
    free(copy);
    return file;
}

EXPORT int rum_file_close(rum_file *file)
{
    int error = rum_refused();
    return error ? error : MANAGED(rum_managed_file_close(file));
}

EXPORT int rum_file_delete(rum_dir *dir, const char *name)
{
    int error = rum_refused(), deleted = 0;
    if (error) return error;
    char *copy = rum_local_copy(name);
    if (copy == NULL) return RUM_ERROR_INTERNAL;
    error = MANAGED(rum_managed_file_delete(dir, copy, &deleted));
    free(copy);
    return error ? error : deleted ? 0 : rum_fail(RUM_ERROR_NOT_FOUND, "the directory has no file of that name.");
}

EXPORT int64_t rum_file_length(rum_file *file)
{
    int error = rum_refused();
    return error ? -error : MANAGED(rum_managed_file_length(file));
}

EXPORT int rum_file_flush(rum_file *file)
{
    int error = rum_refused();
    return error ? error : MANAGED(rum_managed_file_flush(file));
}

EXPORT int rum_file_set_length(rum_file *file, uint64_t length)
{
    int error = rum_refused();
    return error ? error : MANAGED(rum_managed_file_set_length(file, (int64_t)length));
}

EXPORT int rum_file_discard(rum_file *file, uint64_t offset, uint64_t length)
{
    int error = rum_refused();
    return error ? error : MANAGED(rum_managed_file_discard(file, (int64_t)offset, (int64_t)length));
}

static int64_t move_remote(rum_file *file, uint64_t offset, char *buffer, size_t length, int write)
{
    int64_t done = 0;
    char *local = malloc(length < PIECE ? length : PIECE);
    if (local == NULL) return -rum_fail(RUM_ERROR_INTERNAL, "this process is out of local memory.");
    while ((size_t)done < length) {
        size_t piece = length - (size_t)done < PIECE ? length - (size_t)done : PIECE;
        if (write) memcpy(local, buffer + done, piece);
        int64_t moved = MANAGED(rum_managed_file_move(file, (int64_t)offset + done, local, (int64_t)piece, write));
        if (moved > 0 && !write) memcpy(buffer + done, local, (size_t)moved);
        if (moved > 0) done += moved;
        if (moved < 0) done = moved;
        if (moved < (int64_t)piece) break;
    }
    free(local);
    return done;
}

static int64_t move(rum_file *file, uint64_t offset, void *buffer, size_t length, int write)
{
    int error = rum_refused();
    if (error) return -error;
    if (rum_is_remote((uintptr_t)buffer)) return move_remote(file, offset, buffer, length, write);
    return MANAGED(rum_managed_file_move(file, (int64_t)offset, buffer, (int64_t)length, write));
}

EXPORT int64_t rum_file_read(rum_file *file, uint64_t offset, void *to, size_t length)
{
    return move(file, offset, to, length, 0);
}

EXPORT int64_t rum_file_write(rum_file *file, uint64_t offset, const void *from, size_t length)
{
    return move(file, offset, (void *)from, length, 1);
}

static void start(rum_file *file, uint64_t offset, void *buffer, size_t length, int write, rum_file_done *done,
                  void *state)
{
    int64_t bytes = 0;
    int error = rum_refused();
    if (!error && rum_is_remote((uintptr_t)buffer)) error = rum_fail(RUM_ERROR_INVALID_ARGUMENT, Remote);
    if (!error)
        error = MANAGED(rum_managed_file_start(file, (int64_t)offset, buffer, (int64_t)length, write,
                                               rum_telling >= DEPTH_MAX, 0, done, state, &bytes));
    if (error != RUM_ERROR_PENDING) rum_tell(done, state, bytes, error);
}

EXPORT void rum_file_read_async(rum_file *file, uint64_t offset, void *to, size_t length, rum_file_done *done,
                                void *state)
{
    start(file, offset, to, length, 0, done, state);
}

EXPORT void rum_file_write_async(rum_file *file, uint64_t offset, const void *from, size_t length, rum_file_done *done,
                                 void *state)
{
    start(file, offset, (void *)from, length, 1, done, state);
}

/*
 * What the .NET API calls: its buffers are the collector's or its own, and it hears at once what has ended at once.
 * depth: of ends that it is telling. awaited: the caller has nothing else to do until the end.
 */
EXPORT int rum_client_file_start(rum_file *file, int64_t offset, void *buffer, int64_t length, int write, int depth,
                                 int awaited, rum_file_done *done, void *state, int64_t *bytes)
{
    int error = rum_refused();
    return error ? error
                 : MANAGED(rum_managed_file_start(file, offset, buffer, length, write, depth + rum_telling >= DEPTH_MAX,
                                                  awaited, done, state, bytes));
}

/* Starts a session that has only files. rum_client_files_end ends it. */
EXPORT int rum_client_files_start(const char *name)
{
    int error = rum_refused();
    return error ? error : MANAGED(rum_managed_files_start(name));
}

EXPORT int64_t rum_client_dir_list(rum_dir *dir, const char *prefix, void *to, int64_t bytes)
{
    int error = rum_refused();
    return error ? -error : MANAGED(rum_managed_dir_list(dir, prefix, to, bytes));
}

EXPORT int64_t rum_client_dir_last_token(rum_dir *dir)
{
    int error = rum_refused();
    return error ? -error : MANAGED(rum_managed_dir_last_token(dir));
}

EXPORT rum_file *rum_client_volume_open(const char *name, uint64_t bytes, unsigned flags, int64_t wait_ms,
                                        int (*stores_zeros)(uint64_t offset), struct rum_volume_facts *facts)
{
    if (rum_refused()) return NULL;
    return MANAGED(rum_managed_volume_open(name, (int64_t)bytes, flags, wait_ms, stores_zeros, facts));
}
