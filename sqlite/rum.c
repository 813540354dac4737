/*
 * A table of files for SQLite, as a loadable extension: databases in directories on remote memory for sqlite3 and every
 * other program that can load one. "file:DIRECTORY/FILE?vfs=rum" names them. Rum.Sqlite reads and writes the same files
 * for .NET. One connection at a time has a database: the directory keeps other processes out, the list of open files
 * other connections of this one. So locks have nobody to keep out, and the index of a write-ahead log is plain memory.
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rum.h"
#include "sqlite3ext.h"
SQLITE_EXTENSION_INIT1

enum { SECTOR = 4096, GATHERED_MAX = 1 << 20, NAME_MAX_BYTES = 511, REGIONS_MAX = 512 };

/* sqlite.org/fileformat2.html: a WAL frame's header, its field that marks a commit, and a zeroed journal header. */
enum { FRAME_HEADER = 24, COMMIT_AT = 4, JOURNAL_HEADER = 28 };

/* docs/ERRORS.md */
enum { ALREADY_INITIALIZED = 3, OUT_OF_MEMORY = 6, NOT_FOUND = 7 };

/* Longer than the lease of a program that was killed. */
static const double WaitSeconds = 15;

struct open_file {
    sqlite3_file base;
    rum_dir *dir;
    rum_file *file;
    int deletes; /* with its end */
    int kind; /* SQLITE_OPEN_WAL, SQLITE_OPEN_MAIN_JOURNAL or 0 */
    int commits; /* the last write was the header of a commit frame */
    int unsynced;
    int64_t flushed, last_read;
    struct open_file *database, *journal; /* a rollback journal and its database point to each other */
    /* Writes that follow each other go to the silos as one: a transaction's part of the log is. */
    char *gathered;
    int64_t from;
    int bytes;
    void *regions[REGIONS_MAX]; /* of the log's index */
    struct open_file *next;
    char name[NAME_MAX_BYTES + 1];
};

static sqlite3_vfs *local; /* the system's own: time, randomness, temporary files */
static struct open_file *all;
static pthread_mutex_t gate = PTHREAD_MUTEX_INITIALIZER;

/* The words go where sqlite3_config(SQLITE_CONFIG_LOG) says; in sqlite3 ".log stderr" shows them. */
static int failed(const struct open_file *file, int code)
{
    if (rum_last_error_code() == OUT_OF_MEMORY) code = SQLITE_FULL;
    sqlite3_log(code, "%s: %s", file->name, rum_last_error());
    return code;
}

static int write_through(struct open_file *file, const void *from, int bytes, int64_t offset)
{
    int64_t written = rum_file_write(file->file, (uint64_t)offset, from, (size_t)bytes);
    return written == bytes ? SQLITE_OK : failed(file, SQLITE_IOERR_WRITE);
}

/* What the silos refused is not kept for later: SQLite takes its transaction back, and writes the next one there. */
static int send_gathered(struct open_file *file)
{
    int bytes = file->bytes;
    file->bytes = 0;
    return bytes == 0 ? SQLITE_OK : write_through(file, file->gathered, bytes, file->from);
}

static int file_read(sqlite3_file *base, void *to, int bytes, sqlite3_int64 offset)
{
    struct open_file *file = (struct open_file *)base;
    file->last_read = offset;
    if (file->bytes > 0 && offset < file->from + file->bytes && offset + bytes > file->from) {
        int code = send_gathered(file);
        if (code != SQLITE_OK) return code;
    }
    int64_t read = rum_file_read(file->file, (uint64_t)offset, to, (size_t)bytes);
    if (read < 0) return failed(file, SQLITE_IOERR_READ);
    if (read == bytes) return SQLITE_OK;
    memset((char *)to + read, 0, (size_t)(bytes - read));
    return SQLITE_IOERR_SHORT_READ;
}

static int gather(struct open_file *file, const void *from, int bytes, int64_t offset)
{
    file->unsynced = 1;
    if (file->bytes > 0 && (offset != file->from + file->bytes || file->bytes + bytes > GATHERED_MAX)) {
        int code = send_gathered(file);
        if (code != SQLITE_OK) return code;
    }
    if (bytes > GATHERED_MAX) return write_through(file, from, bytes, offset);
    if (file->gathered == NULL && (file->gathered = malloc(GATHERED_MAX)) == NULL) return SQLITE_IOERR_NOMEM;
    if (file->bytes == 0) file->from = offset;
    memcpy(file->gathered + file->bytes, from, (size_t)bytes);
    file->bytes += bytes;
    return SQLITE_OK;
}

/* Bytes are on the silos when they are written; the length needs to be said where it is another. */
static int file_sync(sqlite3_file *base, int flags)
{
    (void)flags;
    struct open_file *file = (struct open_file *)base;
    if (!file->unsynced) return SQLITE_OK;
    int code = send_gathered(file);
    if (code != SQLITE_OK) return code;
    int64_t length = rum_file_length(file->file);
    if (length < 0 || (length != file->flushed && rum_file_flush(file->file) != 0))
        return failed(file, SQLITE_IOERR_FSYNC);
    file->flushed = length;
    file->unsynced = 0;
    return SQLITE_OK;
}

/* A journal must be stored before its database changes. */
static int sync_journal(const struct open_file *file)
{
    return file->journal == NULL ? SQLITE_OK : file_sync(&file->journal->base, 0);
}

/*
 * Whether a write commits a transaction: the page of a WAL commit frame, that frame's header when SQLite has read it
 * to correct its checksum, or the zeroed header of a journal that is kept.
 */
static int is_commit(struct open_file *file, const unsigned char *from, int bytes, int64_t offset)
{
    if (file->kind == SQLITE_OPEN_MAIN_JOURNAL) return offset == 0 && bytes == JOURNAL_HEADER;
    if (file->kind != SQLITE_OPEN_WAL) return 0;
    int follows_header = file->commits;
    file->commits = bytes == FRAME_HEADER && memcmp(from + COMMIT_AT, "\0\0\0", 4) != 0;
    if (bytes != FRAME_HEADER) return follows_header;
    return file->commits && offset == file->last_read;
}

/*
 * SQLite relies on every write outliving its process, whatever PRAGMA synchronous is. Gathered writes do not, so they
 * are stored wherever SQLite would sync with synchronous=FULL.
 */
static int file_write(sqlite3_file *base, const void *from, int bytes, sqlite3_int64 offset)
{
    struct open_file *file = (struct open_file *)base;
    int code = sync_journal(file), commits = is_commit(file, from, bytes, offset);
    if (code == SQLITE_OK) code = gather(file, from, bytes, offset);
    return code == SQLITE_OK && commits ? file_sync(base, 0) : code;
}

static int file_truncate(sqlite3_file *base, sqlite3_int64 length)
{
    struct open_file *file = (struct open_file *)base;
    int code = sync_journal(file);
    if (code == SQLITE_OK) code = send_gathered(file);
    if (code != SQLITE_OK) return code;
    if (rum_file_set_length(file->file, (uint64_t)length) != 0) return failed(file, SQLITE_IOERR_TRUNCATE);
    file->flushed = length;
    return SQLITE_OK;
}

static int file_size(sqlite3_file *base, sqlite3_int64 *length)
{
    struct open_file *file = (struct open_file *)base;
    int64_t stored = rum_file_length(file->file);
    if (stored < 0) return failed(file, SQLITE_IOERR_FSTAT);
    *length = file->bytes > 0 && file->from + file->bytes > stored ? file->from + file->bytes : stored;
    return SQLITE_OK;
}

static int shm_unmap(sqlite3_file *base, int deletes)
{
    (void)deletes;
    struct open_file *file = (struct open_file *)base;
    for (int i = 0; i < REGIONS_MAX && file->regions[i] != NULL; i++) {
        free(file->regions[i]);
        file->regions[i] = NULL;
    }
    return SQLITE_OK;
}

static int shm_map(sqlite3_file *base, int region, int bytes, int extend, void volatile **memory)
{
    struct open_file *file = (struct open_file *)base;
    *memory = NULL;
    if (region >= REGIONS_MAX) return SQLITE_IOERR_SHMSIZE;
    /* They are asked for in their order. */
    if (file->regions[region] == NULL && extend) file->regions[region] = calloc(1, (size_t)bytes);
    *memory = file->regions[region];
    return *memory == NULL && extend ? SQLITE_IOERR_NOMEM : SQLITE_OK;
}

static int file_close(sqlite3_file *base)
{
    struct open_file *file = (struct open_file *)base;
    shm_unmap(base, 0);
    int code = send_gathered(file);
    if (rum_file_close(file->file) != 0 && code == SQLITE_OK) code = failed(file, SQLITE_IOERR_CLOSE);
    if (file->deletes) rum_file_delete(file->dir, strrchr(file->name, '/') + 1);
    if (rum_dir_close(file->dir) != 0 && code == SQLITE_OK) code = failed(file, SQLITE_IOERR_CLOSE);
    free(file->gathered);
    pthread_mutex_lock(&gate);
    if (file->database != NULL) file->database->journal = NULL;
    if (file->journal != NULL) file->journal->database = NULL;
    struct open_file **place = &all;
    while (*place != file) place = &(*place)->next;
    *place = file->next;
    pthread_mutex_unlock(&gate);
    return code;
}

static int lock_any(sqlite3_file *base, int level) { return (void)base, (void)level, SQLITE_OK; }

static int lock_is_reserved(sqlite3_file *base, int *reserved) { return (void)base, *reserved = 0, SQLITE_OK; }

static int shm_lock(sqlite3_file *base, int first, int count, int flags)
{
    return (void)base, (void)first, (void)count, (void)flags, SQLITE_OK;
}

static void shm_barrier(sqlite3_file *base) { (void)base, __sync_synchronize(); }

static int file_control(sqlite3_file *base, int operation, void *argument)
{
    (void)argument;
    /* Sent to a database before its journal is removed, also with synchronous=OFF. */
    return operation == SQLITE_FCNTL_SYNC ? file_sync(base, 0) : SQLITE_NOTFOUND;
}

static int sector_size(sqlite3_file *base) { return (void)base, SECTOR; }

static int characteristics(sqlite3_file *base) { return (void)base, SQLITE_IOCAP_POWERSAFE_OVERWRITE; }

static const sqlite3_io_methods Methods = {
    .iVersion = 2,
    .xClose = file_close,
    .xRead = file_read,
    .xWrite = file_write,
    .xTruncate = file_truncate,
    .xSync = file_sync,
    .xFileSize = file_size,
    .xLock = lock_any,
    .xUnlock = lock_any,
    .xCheckReservedLock = lock_is_reserved,
    .xFileControl = file_control,
    .xSectorSize = sector_size,
    .xDeviceCharacteristics = characteristics,
    .xShmMap = shm_map,
    .xShmLock = shm_lock,
    .xShmBarrier = shm_barrier,
    .xShmUnmap = shm_unmap,
};

/* Opens the directory in front of a name's last slash; *file is what is behind it. NULL: it can't be had. */
static rum_dir *directory_of(const char *name, const char **file)
{
    const char *slash = strrchr(name, '/');
    char text[NAME_MAX_BYTES + 1];
    if (slash == NULL || slash == name || slash[1] == 0 || strlen(name) > NAME_MAX_BYTES) {
        sqlite3_log(SQLITE_CANTOPEN, "'%s' must be DIRECTORY/FILE: file:app/app.db?vfs=rum", name);
        return NULL;
    }
    *file = slash + 1;
    snprintf(text, sizeof text, "%.*s", (int)(slash - name), name);
    /* The program may use RUM itself. */
    int ready = rum_init(NULL) == 0 || rum_last_error_code() == ALREADY_INITIALIZED;
    rum_dir *dir = ready ? rum_dir_open(text, RUM_WRITE, 0, WaitSeconds) : NULL;
    if (dir == NULL) sqlite3_log(SQLITE_CANTOPEN, "%s: %s", name, rum_last_error());
    return dir;
}

static void link_to_database(struct open_file *journal)
{
    size_t length = strlen(journal->name) - strlen("-journal");
    pthread_mutex_lock(&gate);
    for (struct open_file *one = all; one != NULL; one = one->next) {
        if (strlen(one->name) != length || strncmp(one->name, journal->name, length) != 0) continue;
        one->journal = journal;
        journal->database = one;
    }
    pthread_mutex_unlock(&gate);
}

static int vfs_open(sqlite3_vfs *vfs, const char *name, sqlite3_file *base, int flags, int *opened)
{
    (void)vfs;
    if (name == NULL) return local->xOpen(local, name, base, flags, opened);
    struct open_file *file = (struct open_file *)base;
    const char *leaf;
    memset(file, 0, sizeof *file);
    rum_dir *dir = directory_of(name, &leaf);
    if (dir == NULL) return SQLITE_CANTOPEN;
    strcpy(file->name, name);
    pthread_mutex_lock(&gate);
    struct open_file *other = all;
    while (other != NULL && strcmp(other->name, name) != 0) other = other->next;
    if (other == NULL) {
        file->next = all;
        all = file;
    }
    pthread_mutex_unlock(&gate);
    if (other != NULL) {
        rum_dir_close(dir);
        sqlite3_log(SQLITE_CANTOPEN, "%s: already open in another connection of this process", name);
        return SQLITE_CANTOPEN;
    }
    file->dir = dir;
    file->deletes = (flags & SQLITE_OPEN_DELETEONCLOSE) != 0;
    file->file = rum_file_open(dir, leaf, (flags & SQLITE_OPEN_CREATE) != 0);
    file->flushed = file->file != NULL ? rum_file_length(file->file) : 0;
    if (file->file == NULL) {
        int code = failed(file, SQLITE_CANTOPEN);
        pthread_mutex_lock(&gate);
        struct open_file **place = &all;
        while (*place != file) place = &(*place)->next;
        *place = file->next;
        pthread_mutex_unlock(&gate);
        rum_dir_close(dir);
        return code;
    }
    file->kind = flags & (SQLITE_OPEN_WAL | SQLITE_OPEN_MAIN_JOURNAL);
    if (file->kind == SQLITE_OPEN_MAIN_JOURNAL) link_to_database(file);
    /* What has methods is closed by SQLite. */
    file->base.pMethods = &Methods;
    if (opened != NULL) *opened = flags;
    return SQLITE_OK;
}

static int vfs_delete(sqlite3_vfs *vfs, const char *name, int safely)
{
    (void)vfs, (void)safely;
    const char *leaf;
    rum_dir *dir = directory_of(name, &leaf);
    if (dir == NULL) return SQLITE_IOERR_DELETE;
    int code = SQLITE_OK;
    if (rum_file_delete(dir, leaf) != 0)
        code = rum_last_error_code() == NOT_FOUND ? SQLITE_IOERR_DELETE_NOENT : SQLITE_IOERR_DELETE;
    rum_dir_close(dir);
    return code;
}

struct wanted {
    const char *name;
    int found;
};

static int is_it(void *state, const char *name, uint64_t length)
{
    (void)length;
    struct wanted *wanted = state;
    return wanted->found = strcmp(wanted->name, name) == 0;
}

static int vfs_access(sqlite3_vfs *vfs, const char *name, int flags, int *answer)
{
    (void)vfs, (void)flags;
    const char *leaf;
    rum_dir *dir = directory_of(name, &leaf);
    if (dir == NULL) return SQLITE_IOERR_ACCESS;
    struct wanted wanted = {leaf, 0};
    int code = rum_dir_list(dir, leaf, is_it, &wanted) == 0 ? SQLITE_OK : SQLITE_IOERR_ACCESS;
    *answer = wanted.found;
    rum_dir_close(dir);
    return code;
}

/* Names are as they are said. */
static int vfs_full_name(sqlite3_vfs *vfs, const char *name, int bytes, char *full)
{
    (void)vfs;
    return snprintf(full, (size_t)bytes, "%s", name) < bytes ? SQLITE_OK : SQLITE_CANTOPEN;
}

__attribute__((visibility("default")))
int sqlite3_extension_init(sqlite3 *database, char **error, const sqlite3_api_routines *api)
{
    static sqlite3_vfs vfs;
    (void)database;
    SQLITE_EXTENSION_INIT2(api);
    if (sqlite3_vfs_find("rum") != NULL) return SQLITE_OK_LOAD_PERMANENTLY;
    local = sqlite3_vfs_find(NULL);
    vfs = *local;
    vfs.iVersion = 2;
    vfs.szOsFile = local->szOsFile > (int)sizeof(struct open_file) ? local->szOsFile : (int)sizeof(struct open_file);
    vfs.mxPathname = NAME_MAX_BYTES;
    vfs.pNext = NULL;
    vfs.zName = "rum";
    vfs.pAppData = NULL;
    vfs.xOpen = vfs_open;
    vfs.xDelete = vfs_delete;
    vfs.xAccess = vfs_access;
    vfs.xFullPathname = vfs_full_name;
    if (sqlite3_vfs_register(&vfs, 0) == SQLITE_OK) return SQLITE_OK_LOAD_PERMANENTLY;
    *error = sqlite3_mprintf("cannot register the VFS 'rum'");
    return SQLITE_ERROR;
}
