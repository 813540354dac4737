/*
 * A VFS for SQLite, as a loadable extension: "file:DIRECTORY/FILE?vfs=rum" is a database on remote memory. Rum.Sqlite
 * reads and writes the same files for .NET. One process at a time has a directory, with any number of connections.
 */
#include <sqlite3ext.h>
#include <stdio.h>
#include <string.h>

#include "../Vfs/handle.h"
#include "../Vfs/open_files.h"
SQLITE_EXTENSION_INIT1

/* Longer than the lease of a program that was killed. */
enum { WAIT_SECONDS = 15 };

static sqlite3_vfs *local; /* the system's own: time, randomness, temporary files */

static int vfs_open(sqlite3_vfs *vfs, const char *name, sqlite3_file *base, int flags, int *opened)
{
    (void)vfs;
    if (name == NULL) return local->xOpen(local, name, base, flags, opened);
    sqlite3_int64 wait = flags & SQLITE_OPEN_MAIN_DB ? sqlite3_uri_int64(name, "wait", WAIT_SECONDS) : 0;
    if (opened != NULL) *opened = flags;
    return handle_open((struct handle *)base, name, flags, wait > 0 ? (double)wait : 0);
}

static int vfs_delete(sqlite3_vfs *vfs, const char *name, int safely)
{
    (void)vfs, (void)safely;
    return open_files_delete(name);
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
    rum_dir *dir;
    struct wanted wanted = {0};
    int code = directory_open(name, 0, &dir, &wanted.name);
    if (code != SQLITE_OK) return code == SQLITE_BUSY ? code : SQLITE_IOERR_ACCESS;
    if (rum_dir_list(dir, wanted.name, is_it, &wanted) != 0) code = SQLITE_IOERR_ACCESS;
    *answer = wanted.found;
    rum_dir_close(dir);
    return code;
}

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
    vfs.szOsFile = local->szOsFile > (int)sizeof(struct handle) ? local->szOsFile : (int)sizeof(struct handle);
    vfs.mxPathname = NAME_BYTES_MAX;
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
