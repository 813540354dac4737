/* A file as one connection has it open. */
#ifndef RUM_SQLITE_HANDLE_H
#define RUM_SQLITE_HANDLE_H

#include <sqlite3.h>

#include "open_files.h"

struct handle {
    sqlite3_file base;
    struct open_files *files;
    struct stored_file *file;
    int flags; /* of xOpen */
    struct held_locks held;
    bool follows_commit_header;
    int64_t last_read;
};

/* Returns SQLite's result code. */
int handle_open(struct handle *handle, struct open_files *files, const char *name, int flags);

#endif
