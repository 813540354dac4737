/* The files that the connections of one VFS have open, each once. Any thread may call these. */
#ifndef RUM_SQLITE_OPEN_FILES_H
#define RUM_SQLITE_OPEN_FILES_H

#include "stored_file.h"

struct open_files {
    struct storage storage;
    void *host;
    pthread_mutex_t gate;
    struct stored_file *first;
};

bool open_files_any(struct open_files *files);

/* The file of a name, which is not attached if it is new. NULL: there is no memory. */
struct stored_file *open_files_take(struct open_files *files, const char *name);

/* A database's rollback journal. NULL: it is not open. */
struct stored_file *open_files_take_journal(struct open_files *files, const char *database);

/* The last user closes it. Returns SQLite's result code. */
int open_files_release(struct open_files *files, struct stored_file *file);

/* Deletes a file from the silos. Its users find it empty, and the next to open its name gets a new one. */
int open_files_delete(struct open_files *files, const char *name);

#endif
