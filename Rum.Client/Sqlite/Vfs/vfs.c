#include "vfs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "handle.h"

struct vfs {
    sqlite3_vfs base, *local;
    struct open_files files;
    char name[];
};

/* A database's name is followed by the keys and values of its URI, and then by an empty string. */
static bool names_vfs(const char *name)
{
    for (const char *key = strchr(name, 0) + 1; *key != 0; key = strchr(strchr(key, 0) + 1, 0) + 1)
        if (strcmp(key, "vfs") == 0) return true;
    return false;
}

/* A relative name counts if it would be a new file, and this machine has its directory. */
static bool is_local_path(const struct open_files *files, const char *name)
{
    if (name[0] == '/' || strncmp(name, "./", 2) == 0 || strncmp(name, "../", 3) == 0 || strncmp(name, "~/", 2) == 0)
        return true;
    const char *slash = strrchr(name, '/');
    if (slash == NULL) return false;
    char directory[NAME_BYTES_MAX + 1];
    snprintf(directory, sizeof directory, "%.*s/", (int)(slash - name), name);
    int found = 0;
    return access(directory, F_OK) == 0 && files->storage.exists(files->host, name, &found) == SQLITE_OK && !found;
}

/* ATTACH and VACUUM INTO inherit the connection's VFS, so a backup to a local path would end up in the silos. */
static bool refuses(const struct open_files *files, const char *name)
{
    char reason[3 * NAME_BYTES_MAX];
    if (names_vfs(name)) return false;
    if (strncmp(name, "file:", 5) == 0)
        snprintf(reason, sizeof reason,
                 "'%s' would be the name of a file in the silos, because the connection does not read URIs. Open the "
                 "connection by a URI, such as 'file:app.db'",
                 name);
    else if (is_local_path(files, name))
        snprintf(reason, sizeof reason,
                 "'%s' is a path of this machine, but the connection uses the silos. Write 'file:%s?vfs=unix' for a "
                 "local file, or give that URI the name of RUM's VFS for a file in the silos",
                 name, name);
    else
        return false;
    files->storage.refuse(files->host, reason);
    return true;
}

static int vfs_open(sqlite3_vfs *base, const char *name, sqlite3_file *file, int flags, int *opened)
{
    struct vfs *vfs = (struct vfs *)base;
    if (name == NULL) return vfs->local->xOpen(vfs->local, name, file, flags, opened);
    file->pMethods = NULL;
    if ((flags & SQLITE_OPEN_MAIN_DB) && refuses(&vfs->files, name)) return SQLITE_CANTOPEN;
    if (opened != NULL) *opened = flags;
    return handle_open((struct handle *)file, &vfs->files, name, flags);
}

static int vfs_delete(sqlite3_vfs *base, const char *name, int safely)
{
    (void)safely;
    return open_files_delete(&((struct vfs *)base)->files, name);
}

static int vfs_access(sqlite3_vfs *base, const char *name, int flags, int *answer)
{
    (void)flags;
    const struct open_files *files = &((struct vfs *)base)->files;
    return files->storage.exists(files->host, name, answer);
}

static int vfs_full_name(sqlite3_vfs *base, const char *name, int bytes, char *full)
{
    (void)base;
    return snprintf(full, (size_t)bytes, "%s", name) < bytes ? SQLITE_OK : SQLITE_CANTOPEN;
}

sqlite3_vfs *rum_vfs_create(sqlite3_vfs *local, const char *name, const struct storage *storage, void *host)
{
    size_t name_bytes = strlen(name) + 1;
    struct vfs *vfs = malloc(sizeof *vfs + name_bytes);
    if (vfs == NULL) return NULL;
    vfs->local = local;
    vfs->files = (struct open_files){.storage = *storage, .host = host, .gate = PTHREAD_MUTEX_INITIALIZER};
    vfs->base = (sqlite3_vfs){
        .iVersion = local->iVersion > 1 ? 2 : 1,
        .szOsFile = local->szOsFile > (int)sizeof(struct handle) ? local->szOsFile : (int)sizeof(struct handle),
        .mxPathname = NAME_BYTES_MAX,
        .zName = memcpy(vfs->name, name, name_bytes),
        .xOpen = vfs_open,
        .xDelete = vfs_delete,
        .xAccess = vfs_access,
        .xFullPathname = vfs_full_name,
        .xDlOpen = local->xDlOpen,
        .xDlError = local->xDlError,
        .xDlSym = local->xDlSym,
        .xDlClose = local->xDlClose,
        .xRandomness = local->xRandomness,
        .xSleep = local->xSleep,
        .xCurrentTime = local->xCurrentTime,
        .xGetLastError = local->xGetLastError,
        .xCurrentTimeInt64 = local->iVersion > 1 ? local->xCurrentTimeInt64 : NULL,
    };
    return &vfs->base;
}

int rum_vfs_try_free(sqlite3_vfs *base)
{
    if (open_files_any(&((struct vfs *)base)->files)) return 0;
    free(base);
    return 1;
}
