/*
 * A file on the silos, as all connections of this process share it. Writes are gathered and sent together. Any thread
 * may call these, and they return SQLite's result codes.
 */
#ifndef RUM_SQLITE_STORED_FILE_H
#define RUM_SQLITE_STORED_FILE_H

#include <stdatomic.h>
#include <stdint.h>

#include "gathered.h"
#include "locks.h"

struct stored_file {
    /* Guarded by the list in open_files.c. */
    struct stored_file *next;
    int users;

    pthread_mutex_t gate;
    const struct storage *storage;
    void *_Atomic file; /* NULL while another process has the directory */
    int64_t flushed;
    struct gathered gathered;
    bool unsynced;
    atomic_bool deleted;
    atomic_bool in_order; /* after a crash, a prefix of the writes is there */
    struct locks locks;
    char name[NAME_BYTES_MAX + 1];
};

/* Opens the file on the silos, unless it is open. The arguments are those of the storage's open. */
int stored_attach(struct stored_file *file, void *host, const char *name, int flags);
int stored_detach(struct stored_file *file);

int stored_lock(struct stored_file *file, struct held_locks *held, int level);
int stored_read(struct stored_file *file, void *to, int bytes, int64_t offset);
int stored_write(struct stored_file *file, const void *from, int bytes, int64_t offset);
int stored_length(struct stored_file *file, int64_t *length);
int stored_truncate(struct stored_file *file, int64_t length);

/* All that was written outlives a crash when it returns. */
int stored_sync(struct stored_file *file);

/* Drops the writes that have not been sent. */
void stored_discard(struct stored_file *file);

#endif
