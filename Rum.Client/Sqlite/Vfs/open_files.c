#include "open_files.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct stored_file *take_existing(struct open_files *files, const char *name)
{
    struct stored_file *file = files->first;
    while (file != NULL && (file->deleted || strcmp(file->name, name) != 0)) file = file->next;
    if (file != NULL) file->users++;
    return file;
}

static struct stored_file *add(struct open_files *files, const char *name)
{
    struct stored_file *file = calloc(1, sizeof *file);
    if (file == NULL) return NULL;
    snprintf(file->name, sizeof file->name, "%s", name);
    pthread_mutex_init(&file->gate, NULL);
    pthread_mutex_init(&file->locks.gate, NULL);
    file->storage = &files->storage;
    file->users = 1;
    file->next = files->first;
    return files->first = file;
}

bool open_files_any(struct open_files *files)
{
    pthread_mutex_lock(&files->gate);
    bool any = files->first != NULL;
    pthread_mutex_unlock(&files->gate);
    return any;
}

struct stored_file *open_files_take(struct open_files *files, const char *name)
{
    pthread_mutex_lock(&files->gate);
    struct stored_file *file = take_existing(files, name);
    if (file == NULL) file = add(files, name);
    pthread_mutex_unlock(&files->gate);
    return file;
}

struct stored_file *open_files_take_journal(struct open_files *files, const char *database)
{
    char name[2 * NAME_BYTES_MAX];
    snprintf(name, sizeof name, "%s-journal", database);
    pthread_mutex_lock(&files->gate);
    struct stored_file *file = take_existing(files, name);
    pthread_mutex_unlock(&files->gate);
    return file;
}

int open_files_release(struct open_files *files, struct stored_file *file)
{
    int code = SQLITE_OK;
    /* Held while closing, so that the next user of the name finds what was gathered. */
    pthread_mutex_lock(&files->gate);
    if (--file->users == 0) {
        struct stored_file **place = &files->first;
        while (*place != file) place = &(*place)->next;
        *place = file->next;
        code = stored_detach(file);
        free(file);
    }
    pthread_mutex_unlock(&files->gate);
    return code;
}

int open_files_delete(struct open_files *files, const char *name)
{
    pthread_mutex_lock(&files->gate);
    for (struct stored_file *file = files->first; file != NULL; file = file->next)
        if (strcmp(file->name, name) == 0) file->deleted = true;
    int code = files->storage.remove(files->host, name);
    pthread_mutex_unlock(&files->gate);
    return code;
}
