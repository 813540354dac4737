/*
 * SQLite's VFS for files on remote memory: locks, the write-ahead log's index, and the order of writes. Its host
 * supplies the files: the extension (../Extension) or .NET (../Native/Storage.cs, which mirrors these structs).
 * It calls no function of SQLite, so it works with whichever copy the program has.
 */
#ifndef RUM_SQLITE_VFS_H
#define RUM_SQLITE_VFS_H

#include <sqlite3.h>
#include <stdint.h>

enum { NAME_BYTES_MAX = 511, PAGE_BYTES = 4096 };

/* A range of a file, and where its bytes start in a buffer. */
struct piece {
    int64_t offset;
    int start, bytes;
};

/* Any thread may call these, and they return SQLite's result codes. A change that has returned outlives a crash. */
struct storage {
    /*
     * Takes the flags of xOpen. With SQLITE_OPEN_MAIN_DB, the name has URI parameters, and a busy database may succeed
     * without a file. It is then opened again at each use, without that flag.
     */
    int (*open)(void *host, const char *name, int flags, void **file);
    int (*remove)(void *host, const char *name);
    int (*exists)(void *host, const char *name, int *found);

    int (*close)(void *file);
    /* A transaction begins while no other is open. May be NULL. */
    int (*begin_reading)(void *file);
    /* Lowers *bytes at the end of the file. */
    int (*read)(void *file, int64_t offset, void *to, int *bytes);
    /* The pieces do not overlap, and lie in the buffer in their order. A crash may keep any of their pages. */
    int (*write)(void *file, const struct piece *pieces, int count, const char *buffer);
    int (*length)(void *file, int64_t *length);
    /* Stores the length. */
    int (*flush)(void *file);
    int (*set_length)(void *file, int64_t length);

    /* Reports why a database is not opened. */
    void (*refuse)(void *host, const char *reason);
};

/* `local` supplies time, randomness and temporary files. The caller registers the result. NULL: there is no memory. */
__attribute__((visibility("default")))
sqlite3_vfs *rum_vfs_create(sqlite3_vfs *local, const char *name, const struct storage *storage, void *host);

/* Frees a VFS that is not registered. Returns 0, and frees nothing, while a file is open. */
__attribute__((visibility("default")))
int rum_vfs_try_free(sqlite3_vfs *base);

#endif
