/*
 * The loadable extension: "file:DIRECTORY/FILE?vfs=rum" is a database on remote memory. It gives the VFS the files of
 * rum.h. One process at a time has a directory, with any number of connections.
 */
#include <sqlite3ext.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../Vfs/vfs.h"
#include "rum.h"
SQLITE_EXTENSION_INIT1

/* Longer than the lease of a program that was killed. */
enum { WAIT_SECONDS = 15 };

/* docs/reference/errors.md */
enum { ALREADY_INITIALIZED = 3, OUT_OF_MEMORY = 6, NOT_FOUND = 7, SEGMENT_BUSY = 9 };

struct file {
    rum_dir *dir;
    rum_file *file;
    char name[NAME_BYTES_MAX + 1];
};

/* The cause goes to SQLITE_CONFIG_LOG; in the sqlite3 shell, ".log stderr" shows it. */
static int failed(const char *name, int code)
{
    if (rum_last_error_code() == OUT_OF_MEMORY) code = SQLITE_FULL;
    if (rum_last_error_code() == SEGMENT_BUSY) code = SQLITE_BUSY;
    sqlite3_log(code, "%s: %s", name, rum_last_error());
    return code;
}

/* Opens the directory before a name's last slash, which *leaf follows. SQLITE_BUSY: another process has it. */
static int directory_open(const char *name, double wait_seconds, rum_dir **dir, const char **leaf)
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

static int file_open(void *host, const char *name, int flags, void **opened)
{
    (void)host;
    rum_dir *dir;
    const char *leaf;
    bool is_database = flags & SQLITE_OPEN_MAIN_DB;
    sqlite3_int64 wait = is_database ? sqlite3_uri_int64(name, "wait", WAIT_SECONDS) : 0;
    int code = directory_open(name, wait > 0 ? (double)wait : 0, &dir, &leaf);
    if (code != SQLITE_OK) return code == SQLITE_BUSY && is_database ? SQLITE_OK : code;
    struct file *file = malloc(sizeof *file);
    if (file != NULL) *file = (struct file){.dir = dir, .file = rum_file_open(dir, leaf, flags & SQLITE_OPEN_CREATE)};
    if (file == NULL || file->file == NULL) {
        code = file == NULL ? SQLITE_NOMEM : failed(name, SQLITE_CANTOPEN);
        rum_dir_close(dir);
        free(file);
        return code;
    }
    snprintf(file->name, sizeof file->name, "%s", name);
    *opened = file;
    return SQLITE_OK;
}

static int file_remove(void *host, const char *name)
{
    (void)host;
    rum_dir *dir;
    const char *leaf;
    int code = directory_open(name, 0, &dir, &leaf);
    if (code != SQLITE_OK) return code == SQLITE_BUSY ? code : SQLITE_IOERR_DELETE;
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

static int file_exists(void *host, const char *name, int *found)
{
    (void)host;
    rum_dir *dir;
    struct wanted wanted = {0};
    int code = directory_open(name, 0, &dir, &wanted.name);
    if (code != SQLITE_OK) return code == SQLITE_BUSY ? code : SQLITE_IOERR_ACCESS;
    if (rum_dir_list(dir, wanted.name, is_it, &wanted) != 0) code = SQLITE_IOERR_ACCESS;
    *found = wanted.found;
    rum_dir_close(dir);
    return code;
}

static int file_close(void *opened)
{
    struct file *file = opened;
    int code = rum_file_close(file->file) == 0 ? SQLITE_OK : failed(file->name, SQLITE_IOERR_CLOSE);
    if (rum_dir_close(file->dir) != 0 && code == SQLITE_OK) code = failed(file->name, SQLITE_IOERR_CLOSE);
    free(file);
    return code;
}

static int file_read(void *opened, int64_t offset, void *to, int *bytes)
{
    const struct file *file = opened;
    *bytes = (int)rum_file_read(file->file, (uint64_t)offset, to, (size_t)*bytes);
    return *bytes >= 0 ? SQLITE_OK : failed(file->name, SQLITE_IOERR_READ);
}

static int file_write(void *opened, const struct piece *pieces, int count, const char *buffer)
{
    const struct file *file = opened;
    for (const struct piece *one = pieces; one < pieces + count; one++)
        if (rum_file_write(file->file, (uint64_t)one->offset, buffer + one->start, (size_t)one->bytes) != one->bytes)
            return failed(file->name, SQLITE_IOERR_WRITE);
    return SQLITE_OK;
}

static int file_length(void *opened, int64_t *length)
{
    const struct file *file = opened;
    *length = rum_file_length(file->file);
    return *length >= 0 ? SQLITE_OK : failed(file->name, SQLITE_IOERR_FSTAT);
}

static int file_flush(void *opened)
{
    const struct file *file = opened;
    return rum_file_flush(file->file) == 0 ? SQLITE_OK : failed(file->name, SQLITE_IOERR_FSYNC);
}

static int file_set_length(void *opened, int64_t length)
{
    const struct file *file = opened;
    if (rum_file_set_length(file->file, (uint64_t)length) == 0) return SQLITE_OK;
    return failed(file->name, SQLITE_IOERR_TRUNCATE);
}

static void refuse(void *host, const char *reason)
{
    (void)host;
    sqlite3_log(SQLITE_CANTOPEN, "%s", reason);
}

static const struct storage Directories = {
    .open = file_open,
    .remove = file_remove,
    .exists = file_exists,
    .close = file_close,
    .read = file_read,
    .write = file_write,
    .length = file_length,
    .flush = file_flush,
    .set_length = file_set_length,
    .refuse = refuse,
};

__attribute__((visibility("default")))
int sqlite3_extension_init(sqlite3 *database, char **error, const sqlite3_api_routines *api)
{
    (void)database;
    SQLITE_EXTENSION_INIT2(api);
    if (sqlite3_vfs_find("rum") != NULL) return SQLITE_OK_LOAD_PERMANENTLY;
    sqlite3_vfs *vfs = rum_vfs_create(sqlite3_vfs_find(NULL), "rum", &Directories, NULL);
    if (vfs != NULL && sqlite3_vfs_register(vfs, 0) == SQLITE_OK) return SQLITE_OK_LOAD_PERMANENTLY;
    *error = sqlite3_mprintf("cannot register the VFS 'rum'");
    return SQLITE_ERROR;
}
