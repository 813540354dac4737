#include "stored_file.h"

#include <sqlite3ext.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
SQLITE_EXTENSION_INIT3

enum { GATHERED_BYTES_MAX = 1 << 20 };

/* docs/ERRORS.md */
enum { ALREADY_INITIALIZED = 3, OUT_OF_MEMORY = 6, SEGMENT_BUSY = 9 };

/* The cause goes to SQLITE_CONFIG_LOG; in the sqlite3 shell, ".log stderr" shows it. */
static int failed(const char *name, int code)
{
    if (rum_last_error_code() == OUT_OF_MEMORY) code = SQLITE_FULL;
    if (rum_last_error_code() == SEGMENT_BUSY) code = SQLITE_BUSY;
    sqlite3_log(code, "%s: %s", name, rum_last_error());
    return code;
}

int directory_open(const char *name, double wait_seconds, rum_dir **dir, const char **leaf)
{
    const char *slash = strrchr(name, '/');
    char directory[NAME_BYTES_MAX + 1];
    if (slash == NULL || slash == name || slash[1] == 0) {
        sqlite3_log(SQLITE_CANTOPEN, "'%s' must be DIRECTORY/FILE: file:app/app.db?vfs=rum", name);
        return SQLITE_CANTOPEN;
    }
    *leaf = slash + 1;
    snprintf(directory, sizeof directory, "%.*s", (int)(slash - name), name);
    /* The program may use RUM itself. */
    bool ready = rum_init(NULL) == 0 || rum_last_error_code() == ALREADY_INITIALIZED;
    *dir = ready ? rum_dir_open(directory, RUM_WRITE, 0, wait_seconds) : NULL;
    return *dir == NULL ? failed(name, SQLITE_CANTOPEN) : SQLITE_OK;
}

static int attach(struct stored_file *file, bool create, double wait_seconds)
{
    const char *leaf;
    int code = directory_open(file->name, wait_seconds, &file->dir, &leaf);
    if (code != SQLITE_OK) return code;
    rum_file *opened = rum_file_open(file->dir, leaf, create);
    if (opened == NULL) {
        code = failed(file->name, SQLITE_CANTOPEN);
        rum_dir_close(file->dir);
        return code;
    }
    file->flushed = rum_file_length(opened);
    file->file = opened;
    return SQLITE_OK;
}

int stored_attach(struct stored_file *file, bool create, double wait_seconds)
{
    if (file->file != NULL) return SQLITE_OK;
    pthread_mutex_lock(&file->gate);
    int code = file->file != NULL ? SQLITE_OK : attach(file, create, wait_seconds);
    pthread_mutex_unlock(&file->gate);
    return code;
}

static int send(struct stored_file *file, const char *from, int bytes, int64_t offset)
{
    for (int done = 0, part; done < bytes; done += part) {
        int page_rest = PAGE_BYTES - (int)((offset + done) % PAGE_BYTES);
        part = file->in_order && page_rest < bytes - done ? page_rest : bytes - done;
        if (rum_file_write(file->file, (uint64_t)(offset + done), from + done, (size_t)part) != part)
            return failed(file->name, SQLITE_IOERR_WRITE);
    }
    return SQLITE_OK;
}

/*
 * What the silos refuse is dropped, because SQLite rolls the transaction back. The pages of a checkpoint are kept:
 * SQLite may already count on them.
 */
static int send_gathered(struct stored_file *file)
{
    int code = file->deleted ? SQLITE_OK : send(file, file->gathered, file->gathered_bytes, file->gathered_from);
    if (code == SQLITE_OK || file->logs == 0) file->gathered_bytes = 0;
    return code;
}

int stored_detach(struct stored_file *file)
{
    int code = SQLITE_OK;
    if (file->file != NULL) {
        code = send_gathered(file);
        if (rum_file_close(file->file) != 0 && code == SQLITE_OK) code = failed(file->name, SQLITE_IOERR_CLOSE);
        if (rum_dir_close(file->dir) != 0 && code == SQLITE_OK) code = failed(file->name, SQLITE_IOERR_CLOSE);
    }
    free(file->gathered);
    return code;
}

static int64_t gathered_end(const struct stored_file *file) { return file->gathered_from + file->gathered_bytes; }

int stored_read(struct stored_file *file, void *to, int bytes, int64_t offset)
{
    pthread_mutex_lock(&file->gate);
    bool overlaps = offset < gathered_end(file) && offset + bytes > file->gathered_from;
    int code = overlaps ? send_gathered(file) : SQLITE_OK;
    pthread_mutex_unlock(&file->gate);
    if (code != SQLITE_OK) return code;
    int64_t read = rum_file_read(file->file, (uint64_t)offset, to, (size_t)bytes);
    if (read == bytes) return SQLITE_OK;
    /* A reader may look at a journal that a writer's rollback deletes. */
    if (read < 0 && !file->deleted) return failed(file->name, SQLITE_IOERR_READ);
    if (read < 0) read = 0;
    memset((char *)to + read, 0, (size_t)(bytes - read));
    return SQLITE_IOERR_SHORT_READ;
}

static int gather(struct stored_file *file, const void *from, int bytes, int64_t offset)
{
    file->unsynced = true;
    if (offset != gathered_end(file) || file->gathered_bytes + bytes > GATHERED_BYTES_MAX) {
        int code = send_gathered(file);
        if (code != SQLITE_OK) return code;
    }
    if (bytes > GATHERED_BYTES_MAX) return send(file, from, bytes, offset);
    if (file->gathered == NULL) file->gathered = malloc(GATHERED_BYTES_MAX);
    if (file->gathered == NULL) return SQLITE_IOERR_NOMEM;
    if (file->gathered_bytes == 0) file->gathered_from = offset;
    memcpy(file->gathered + file->gathered_bytes, from, (size_t)bytes);
    file->gathered_bytes += bytes;
    return SQLITE_OK;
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
    int64_t stored = rum_file_length(file->file);
    *length = file->gathered_bytes > 0 && gathered_end(file) > stored ? gathered_end(file) : stored;
    pthread_mutex_unlock(&file->gate);
    return stored < 0 ? failed(file->name, SQLITE_IOERR_FSTAT) : SQLITE_OK;
}

int stored_truncate(struct stored_file *file, int64_t length)
{
    pthread_mutex_lock(&file->gate);
    int code = send_gathered(file);
    if (code == SQLITE_OK && rum_file_set_length(file->file, (uint64_t)length) != 0)
        code = failed(file->name, SQLITE_IOERR_TRUNCATE);
    if (code == SQLITE_OK) file->flushed = length;
    pthread_mutex_unlock(&file->gate);
    return code;
}

/* Bytes are on the silos when they are written. The length is stored only if it has changed. */
static int sync_locked(struct stored_file *file)
{
    int code = send_gathered(file);
    if (code != SQLITE_OK) return code;
    int64_t length = rum_file_length(file->file);
    if (length < 0 || (length != file->flushed && rum_file_flush(file->file) != 0))
        return failed(file->name, SQLITE_IOERR_FSYNC);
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
