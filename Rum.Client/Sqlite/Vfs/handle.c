/*
 * SQLite relies on its writes outliving the process, in their order, whatever PRAGMA synchronous is. Gathered writes
 * do not, so they are stored wherever that matters. The formats are in sqlite.org/fileformat2.html.
 */
#include "handle.h"

#include <string.h>

enum { DATABASE_HEADER = 100, LOG_HEADER = 32, FRAME_HEADER = 24, COMMIT_AT = 4, JOURNAL_HEADER = 28, RECORDS_AT = 8 };
enum { RECORDS_END = RECORDS_AT + 4 };

static int attach(struct handle *handle)
{
    return stored_attach(handle->file, handle->files->host, handle->file->name, handle->flags & ~SQLITE_OPEN_MAIN_DB);
}

static int handle_read(sqlite3_file *base, void *to, int bytes, sqlite3_int64 offset)
{
    struct handle *handle = (struct handle *)base;
    handle->last_read = offset;
    /* SQLite reads the header as a hint while it opens a database, and again under its first lock. */
    if (handle->file->file == NULL && offset == 0 && bytes == DATABASE_HEADER) {
        memset(to, 0, DATABASE_HEADER);
        return SQLITE_IOERR_SHORT_READ;
    }
    int code = attach(handle);
    return code == SQLITE_OK ? stored_read(handle->file, to, bytes, offset) : code;
}

/* A journal must be stored before its database changes. */
static int prepare_change(struct handle *handle)
{
    int code = attach(handle);
    if (code != SQLITE_OK || !(handle->flags & SQLITE_OPEN_MAIN_DB)) return code;
    struct stored_file *journal = open_files_take_journal(handle->files, handle->file->name);
    if (journal == NULL) return SQLITE_OK;
    code = stored_sync(journal);
    open_files_release(handle->files, journal);
    return code;
}

/*
 * A log's header must be stored before the old frames are overwritten. A transaction commits with the page of its
 * last frame, or with that frame's header when SQLite has read it to correct its checksum.
 */
static bool must_sync_log(struct handle *handle, const char *from, int bytes, int64_t offset)
{
    bool follows_header = handle->follows_commit_header;
    handle->follows_commit_header = bytes == FRAME_HEADER && memcmp(from + COMMIT_AT, "\0\0\0", 4) != 0;
    if (bytes == FRAME_HEADER) return handle->follows_commit_header && offset == handle->last_read;
    return follows_header || (offset == 0 && bytes == LOG_HEADER);
}

/*
 * A journal that is kept commits with its zeroed header. One that SQLite will not sync has no count of its records,
 * and their checksums only sample the page, so they must arrive in order.
 */
static bool must_sync_journal(struct handle *handle, const char *from, int bytes, int64_t offset)
{
    if (offset != 0 || bytes < JOURNAL_HEADER) return false;
    handle->file->in_order = memcmp(from + RECORDS_AT, "\xff\xff\xff\xff", 4) == 0;
    return bytes == JOURNAL_HEADER;
}

static int handle_write(sqlite3_file *base, const void *from, int bytes, sqlite3_int64 offset)
{
    struct handle *handle = (struct handle *)base;
    bool syncs = handle->flags & SQLITE_OPEN_WAL
                     ? must_sync_log(handle, from, bytes, offset)
                     : (handle->flags & SQLITE_OPEN_MAIN_JOURNAL) && must_sync_journal(handle, from, bytes, offset);
    /* A journal's records must be stored before their count. */
    bool counts = (handle->flags & SQLITE_OPEN_MAIN_JOURNAL) && bytes == RECORDS_END;
    int code = counts ? stored_sync(handle->file) : prepare_change(handle);
    if (code == SQLITE_OK) code = stored_write(handle->file, from, bytes, offset);
    if (code == SQLITE_OK && syncs) code = stored_sync(handle->file);
    /* The log's only writer now fails its whole transaction, whose frames would hold up a smaller one. */
    if (code != SQLITE_OK && (handle->flags & SQLITE_OPEN_WAL)) stored_discard(handle->file);
    return code;
}

static int handle_truncate(sqlite3_file *base, sqlite3_int64 length)
{
    struct handle *handle = (struct handle *)base;
    int code = prepare_change(handle);
    return code == SQLITE_OK ? stored_truncate(handle->file, length) : code;
}

static int handle_sync(sqlite3_file *base, int flags)
{
    (void)flags;
    return stored_sync(((struct handle *)base)->file);
}

static int handle_size(sqlite3_file *base, sqlite3_int64 *size)
{
    struct handle *handle = (struct handle *)base;
    int64_t length = 0;
    int code = attach(handle);
    if (code == SQLITE_OK) code = stored_length(handle->file, &length);
    *size = length;
    return code;
}

static int handle_lock(sqlite3_file *base, int level)
{
    struct handle *handle = (struct handle *)base;
    int code = attach(handle);
    return code == SQLITE_OK ? stored_lock(handle->file, &handle->held, level) : code;
}

static int handle_unlock(sqlite3_file *base, int level)
{
    struct handle *handle = (struct handle *)base;
    locks_lower(&handle->file->locks, &handle->held, level);
    return SQLITE_OK;
}

static int handle_is_reserved(sqlite3_file *base, int *reserved)
{
    *reserved = locks_are_reserved(&((struct handle *)base)->file->locks);
    return SQLITE_OK;
}

static int handle_control(sqlite3_file *base, int operation, void *argument)
{
    (void)argument;
    /* Sent to a database before its journal is removed, also with synchronous=OFF. */
    return operation == SQLITE_FCNTL_SYNC ? handle_sync(base, 0) : SQLITE_NOTFOUND;
}

static int sector_size(sqlite3_file *base) { return (void)base, PAGE_BYTES; }

static int characteristics(sqlite3_file *base) { return (void)base, SQLITE_IOCAP_POWERSAFE_OVERWRITE; }

static int shm_map(sqlite3_file *base, int region, int bytes, int extend, void volatile **memory)
{
    struct handle *handle = (struct handle *)base;
    *memory = index_map(&handle->file->locks, &handle->held, region, bytes, extend);
    return *memory == NULL && extend ? SQLITE_IOERR_NOMEM : SQLITE_OK;
}

static int shm_lock(sqlite3_file *base, int first, int count, int flags)
{
    struct handle *handle = (struct handle *)base;
    return index_lock(&handle->file->locks, &handle->held, first, count, flags) ? SQLITE_OK : SQLITE_BUSY;
}

static void shm_barrier(sqlite3_file *base) { (void)base, atomic_thread_fence(memory_order_seq_cst); }

static int shm_unmap(sqlite3_file *base, int deletes)
{
    (void)deletes;
    struct handle *handle = (struct handle *)base;
    index_unmap(&handle->file->locks, &handle->held);
    return SQLITE_OK;
}

static int handle_close(sqlite3_file *base)
{
    struct handle *handle = (struct handle *)base;
    shm_unmap(base, 0);
    handle_unlock(base, SQLITE_LOCK_NONE);
    if (handle->flags & SQLITE_OPEN_DELETEONCLOSE) open_files_delete(handle->files, handle->file->name);
    return open_files_release(handle->files, handle->file);
}

static const sqlite3_io_methods Methods = {
    .iVersion = 2,
    .xClose = handle_close,
    .xRead = handle_read,
    .xWrite = handle_write,
    .xTruncate = handle_truncate,
    .xSync = handle_sync,
    .xFileSize = handle_size,
    .xLock = handle_lock,
    .xUnlock = handle_unlock,
    .xCheckReservedLock = handle_is_reserved,
    .xFileControl = handle_control,
    .xSectorSize = sector_size,
    .xDeviceCharacteristics = characteristics,
    .xShmMap = shm_map,
    .xShmLock = shm_lock,
    .xShmBarrier = shm_barrier,
    .xShmUnmap = shm_unmap,
};

int handle_open(struct handle *handle, struct open_files *files, const char *name, int flags)
{
    *handle = (struct handle){.files = files, .file = open_files_take(files, name), .flags = flags};
    if (handle->file == NULL) return SQLITE_NOMEM;
    int is_taken = 0;
    int code = flags & SQLITE_OPEN_EXCLUSIVE ? files->storage.exists(files->host, name, &is_taken) : SQLITE_OK;
    if (code == SQLITE_OK) code = is_taken ? SQLITE_CANTOPEN : stored_attach(handle->file, files->host, name, flags);
    if (code != SQLITE_OK) {
        open_files_release(files, handle->file);
        return code;
    }
    /* SQLite closes what has methods. */
    handle->base.pMethods = &Methods;
    return SQLITE_OK;
}
