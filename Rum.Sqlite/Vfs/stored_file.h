/*
 * A file on the silos, as all connections of this process share it. Adjacent writes are gathered and sent as one. Any
 * thread may call these; those that return an int return SQLite's result codes.
 */
#ifndef RUM_SQLITE_STORED_FILE_H
#define RUM_SQLITE_STORED_FILE_H

#include <stdatomic.h>
#include <stdint.h>

#include "locks.h"
#include "rum.h"

enum { NAME_BYTES_MAX = 511, PAGE_BYTES = 4096 };

struct stored_file {
    /* Guarded by the list in open_files.c. */
    struct stored_file *next;
    int users;

    pthread_mutex_t gate;
    rum_dir *dir;
    rum_file *_Atomic file; /* NULL while another process has the directory */
    int64_t flushed, gathered_from;
    int gathered_bytes;
    char *gathered;
    bool unsynced;
    atomic_bool deleted;
    atomic_bool in_order;   /* after a crash, a prefix of each write is there */
    atomic_int logs;        /* connections that have this database's write-ahead log open */
    struct locks locks;
    char name[NAME_BYTES_MAX + 1];
};

/* Opens the directory before a name's last slash, which *leaf follows. SQLITE_BUSY: another process has it. */
int directory_open(const char *name, double wait_seconds, rum_dir **dir, const char **leaf);

/* Opens the file on the silos, unless it is open. */
int stored_attach(struct stored_file *file, bool create, double wait_seconds);
int stored_detach(struct stored_file *file);

int stored_read(struct stored_file *file, void *to, int bytes, int64_t offset);
int stored_write(struct stored_file *file, const void *from, int bytes, int64_t offset);
int stored_length(struct stored_file *file, int64_t *length);
int stored_truncate(struct stored_file *file, int64_t length);

/* All that was written outlives a crash when it returns. */
int stored_sync(struct stored_file *file);

#endif
