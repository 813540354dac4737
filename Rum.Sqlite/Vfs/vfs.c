#include "vfs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "handle.h"

struct vfs {
    sqlite3_vfs base, *local;
    struct open_files files;
    char name[];
};

static int vfs_open(sqlite3_vfs *base, const char *name, sqlite3_file *file, int flags, int *opened)
{
    struct vfs *vfs = (struct vfs *)base;
    if (name == NULL) return vfs->local->xOpen(vfs->local, name, file, flags, opened);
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
