/* The files that this process's connections have open, each once. Any thread may call these. */
#ifndef RUM_SQLITE_OPEN_FILES_H
#define RUM_SQLITE_OPEN_FILES_H

#include "stored_file.h"

/* The file of a name, which is not attached if it is new. NULL: there is no memory. */
struct stored_file *open_files_take(const char *name);

/* The same for the name that has a suffix in place of its last cut characters. NULL: it is not open. */
struct stored_file *open_files_take_sibling(const char *name, size_t cut, const char *suffix);

/* The last user closes it. Returns SQLite's result code. */
int open_files_release(struct stored_file *file);

/* Deletes a file from the silos. Its users find it empty, and the next to open its name gets a new one. */
int open_files_delete(const char *name);

#endif
