#include "stored_file.h"

#include <stdlib.h>
#include <string.h>

static int attach(struct stored_file *file, void *host, const char *name, int flags)
{
    void *opened = NULL;
    int code = file->storage->open(host, name, flags, &opened);
    if (code != SQLITE_OK || opened == NULL) return code;
    file->file = opened;
    return file->storage->length(opened, &file->flushed);
}

int stored_attach(struct stored_file *file, void *host, const char *name, int flags)
{
    if (file->file != NULL) return SQLITE_OK;
    pthread_mutex_lock(&file->gate);
    int code = file->file != NULL ? SQLITE_OK : attach(file, host, name, flags);
    pthread_mutex_unlock(&file->gate);
    return code;
}

static int send(struct stored_file *file, const struct piece *pieces, int count, const char *buffer)
{
    if (count == 0 || file->deleted) return SQLITE_OK;
    if (!file->in_order) return file->storage->write(file->file, pieces, count, buffer);
    int code = SQLITE_OK;
    for (const struct piece *piece = pieces; piece < pieces + count; piece++) {
        for (int done = 0; code == SQLITE_OK && done < piece->bytes;) {
            struct piece page = {piece->offset + done, piece->start + done, piece->bytes - done};
            int page_rest = PAGE_BYTES - (int)(page.offset % PAGE_BYTES);
            if (page.bytes > page_rest) page.bytes = page_rest;
            code = file->storage->write(file->file, &page, 1, buffer);
            done += page.bytes;
        }
    }
    return code;
}

/* Refused writes are kept, because SQLite counts on them: it may roll back only a statement, from the journal. */
static int send_gathered(struct stored_file *file)
{
    int code = send(file, file->gathered.pieces, file->gathered.count, file->gathered.buffer);
    if (code == SQLITE_OK) gathered_truncate(&file->gathered, 0);
    return code;
}

int stored_detach(struct stored_file *file)
{
    int sent = send_gathered(file);
    int closed = file->file == NULL ? SQLITE_OK : file->storage->close(file->file);
    free(file->gathered.buffer);
    return sent != SQLITE_OK ? sent : closed;
}

int stored_lock(struct stored_file *file, struct held_locks *held, int level)
{
    pthread_mutex_lock(&file->gate);
    bool begins = file->storage->begin_reading != NULL && locks_are_free(&file->locks);
    int code = begins ? file->storage->begin_reading(file->file) : SQLITE_OK;
    if (code == SQLITE_OK && !locks_raise(&file->locks, held, level)) code = SQLITE_BUSY;
    pthread_mutex_unlock(&file->gate);
    return code;
}

static int read_stored(struct stored_file *file, char *to, int bytes, int64_t offset)
{
    int read = bytes;
    int code = file->deleted ? SQLITE_OK : file->storage->read(file->file, offset, to, &read);
    /* A reader may look at a journal that a writer's rollback deletes. */
    if (file->deleted) read = 0;
    else if (code != SQLITE_OK) return code;
    memset(to + read, 0, (size_t)(bytes - read));
    return read == bytes ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
}

/* It sends nothing, so that a rollback can read its journal while the silos are full. */
int stored_read(struct stored_file *file, void *to, int bytes, int64_t offset)
{
    pthread_mutex_lock(&file->gate);
    bool is_inside = offset + bytes <= gathered_end(&file->gathered);
    bool overlaps = !file->deleted && gathered_overlaps(&file->gathered, bytes, offset);
    if (!overlaps) pthread_mutex_unlock(&file->gate);
    int code = read_stored(file, to, bytes, offset);
    if (overlaps) {
        gathered_overlay(&file->gathered, to, bytes, offset);
        pthread_mutex_unlock(&file->gate);
    }
    return code == SQLITE_IOERR_SHORT_READ && is_inside ? SQLITE_OK : code;
}

static int gather(struct stored_file *file, const void *from, int bytes, int64_t offset)
{
    file->unsynced = true;
    if (gathered_add(&file->gathered, from, bytes, offset)) return SQLITE_OK;
    int code = send_gathered(file);
    if (code != SQLITE_OK || gathered_add(&file->gathered, from, bytes, offset)) return code;
    return send(file, &(struct piece){offset, 0, bytes}, 1, from);
}

int stored_write(struct stored_file *file, const void *from, int bytes, int64_t offset)
{
    pthread_mutex_lock(&file->gate);
    int code = gather(file, from, bytes, offset);
    pthread_mutex_unlock(&file->gate);
    return code;
}

int stored_length(struct stored_file *file, int64_t *length)
{
    pthread_mutex_lock(&file->gate);
    int code = file->storage->length(file->file, length);
    int64_t end = gathered_end(&file->gathered);
    pthread_mutex_unlock(&file->gate);
    if (*length < end) *length = end;
    return code;
}

int stored_truncate(struct stored_file *file, int64_t length)
{
    pthread_mutex_lock(&file->gate);
    gathered_truncate(&file->gathered, length);
    int code = send_gathered(file);
    if (code == SQLITE_OK) code = file->storage->set_length(file->file, length);
    if (code == SQLITE_OK) file->flushed = length;
    pthread_mutex_unlock(&file->gate);
    return code;
}

/* Bytes are on the silos when they are written. The length is stored only if it has changed. */
static int sync_locked(struct stored_file *file)
{
    int64_t length = 0;
    int code = send_gathered(file);
    if (code == SQLITE_OK) code = file->storage->length(file->file, &length);
    if (code == SQLITE_OK && length != file->flushed) code = file->storage->flush(file->file);
    if (code != SQLITE_OK) return code;
    file->flushed = length;
    file->unsynced = false;
    return SQLITE_OK;
}

int stored_sync(struct stored_file *file)
{
    pthread_mutex_lock(&file->gate);
    int code = file->unsynced ? sync_locked(file) : SQLITE_OK;
    pthread_mutex_unlock(&file->gate);
    return code;
}

void stored_discard(struct stored_file *file)
{
    pthread_mutex_lock(&file->gate);
    gathered_truncate(&file->gathered, 0);
    pthread_mutex_unlock(&file->gate);
}
