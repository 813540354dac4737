#include "open_files.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* docs/ERRORS.md */
enum { NOT_FOUND = 7 };

static struct stored_file *all;
static pthread_mutex_t gate = PTHREAD_MUTEX_INITIALIZER;

static struct stored_file *take_existing(const char *name)
{
    struct stored_file *file = all;
    while (file != NULL && (file->deleted || strcmp(file->name, name) != 0)) file = file->next;
    if (file != NULL) file->users++;
    return file;
}

static struct stored_file *add(const char *name)
{
    struct stored_file *file = calloc(1, sizeof *file);
    if (file == NULL) return NULL;
    snprintf(file->name, sizeof file->name, "%s", name);
    pthread_mutex_init(&file->gate, NULL);
    pthread_mutex_init(&file->locks.gate, NULL);
    file->users = 1;
    file->next = all;
    return all = file;
}

struct stored_file *open_files_take(const char *name)
{
    pthread_mutex_lock(&gate);
    struct stored_file *file = take_existing(name);
    if (file == NULL) file = add(name);
    pthread_mutex_unlock(&gate);
    return file;
}

struct stored_file *open_files_take_sibling(const char *name, size_t cut, const char *suffix)
{
    char sibling[2 * NAME_BYTES_MAX];
    snprintf(sibling, sizeof sibling, "%.*s%s", (int)(strlen(name) - cut), name, suffix);
    pthread_mutex_lock(&gate);
    struct stored_file *file = take_existing(sibling);
    pthread_mutex_unlock(&gate);
    return file;
}

int open_files_release(struct stored_file *file)
{
    int code = SQLITE_OK;
    /* Held while closing, so that the next user of the name finds what was gathered. */
    pthread_mutex_lock(&gate);
    if (--file->users == 0) {
        struct stored_file **place = &all;
        while (*place != file) place = &(*place)->next;
        *place = file->next;
        code = stored_detach(file);
        free(file);
    }
    pthread_mutex_unlock(&gate);
    return code;
}

int open_files_delete(const char *name)
{
    rum_dir *dir;
    const char *leaf;
    int code = directory_open(name, 0, &dir, &leaf);
    if (code != SQLITE_OK) return code == SQLITE_BUSY ? code : SQLITE_IOERR_DELETE;
    pthread_mutex_lock(&gate);
    for (struct stored_file *file = all; file != NULL; file = file->next)
        if (strcmp(file->name, name) == 0) file->deleted = true;
    if (rum_file_delete(dir, leaf) != 0)
        code = rum_last_error_code() == NOT_FOUND ? SQLITE_IOERR_DELETE_NOENT : SQLITE_IOERR_DELETE;
    pthread_mutex_unlock(&gate);
    rum_dir_close(dir);
    return code;
}
