/* A file as one connection has it open. */
#ifndef RUM_SQLITE_HANDLE_H
#define RUM_SQLITE_HANDLE_H

#include <sqlite3.h>

#include "stored_file.h"

struct handle {
    sqlite3_file base;
    struct stored_file *file;
    struct stored_file *database; /* of a write-ahead log */
    int flags;                    /* of xOpen */
    struct held_locks held;
    bool follows_commit_header;
    int64_t last_read;
};

/* Returns SQLite's result code. A database that another process has opens, and is busy when it is used. */
int handle_open(struct handle *handle, const char *name, int flags, double wait_seconds);

#endif
