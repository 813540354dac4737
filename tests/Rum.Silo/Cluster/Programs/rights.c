/*
 * usage: rights PUBLISHED ORDINARY DIRECTORY SILO
 * Tries each call that takes a name or changes data, and prints it with "yes" or "no". The directory has a file "file".
 * What is allowed ends with all three deleted.
 */
#include <stdio.h>

#include "rum.h"

static int say(const char *call, int worked)
{
    printf("%s %s\n", call, worked ? "yes" : "no");
    return worked;
}

static void opened(const char *call, void *memory)
{
    if (say(call, memory != NULL)) rum_close(memory);
}

static void use_files(const char *name)
{
    char byte = 0;
    rum_dir *dir = rum_dir_open(name, RUM_READ, 0, 0);
    rum_file *file = say("rum_dir_open", dir != NULL) ? rum_file_open(dir, "file", 0) : NULL;
    say("rum_file_open", file != NULL);
    say("rum_file_read", file != NULL && rum_file_read(file, 0, &byte, 1) == 1 && byte != 0);
    if (file != NULL) rum_file_close(file);
    if (dir != NULL) rum_dir_close(dir);

    dir = dir == NULL ? NULL : rum_dir_open(name, RUM_WRITE, 0, 0);
    file = dir == NULL ? NULL : rum_file_open(dir, "file", 0);
    say("rum_file_write", file != NULL && rum_file_write(file, 0, &byte, 1) == 1);
    if (file != NULL) rum_file_close(file);
    say("rum_file_delete", dir != NULL && rum_file_delete(dir, "file") == 0);
    if (dir != NULL) rum_dir_close(dir);
    say("rum_dir_delete", rum_dir_delete(name) == 0);
}

static void use_versions(const char *name)
{
    uint64_t version = 0;
    rum_segment_state state = {0};
    say("rum_watch", rum_watch(name, &state, 0) == 0);
    opened("rum_open_next", rum_open_next(name, &version, NULL, 0));
    char *memory = rum_open(name, RUM_READ, NULL);
    say("rum_open", memory != NULL && memory[0] != 0);
    opened("rum_clone", memory == NULL ? NULL : rum_clone(memory, NULL));
    if (memory != NULL) rum_close(memory);
    opened("rum_draft_clone", rum_draft_clone(name, NULL));
    opened("rum_draft", memory == NULL ? NULL : rum_draft(name, 1, 0));
    say("rum_grant", rum_grant(name, "guest") == 0);
    say("rum_revoke", rum_revoke(name, "guest") == 0);
    say("rum_free_location_hash", rum_free_location_hash((Location){0}, rum_key(name)) == 0);
}

static void created(const char *call, void *memory)
{
    if (say(call, memory != NULL)) rum_free(memory);
}

int main(int count, char **arguments)
{
    if (count != 5 || rum_init(NULL) != 0) return 1;
    use_files(arguments[3]);
    use_versions(arguments[1]);

    Location silo = {0};
    (void)snprintf((char *)silo.ip_addr, sizeof silo.ip_addr, "%s", arguments[4]);
    HASH_TYPE key = rum_key(arguments[2]);
    void *memory = rum_get(key, (Location){0});
    say("rum_discard", memory != NULL && rum_discard(memory, 4096) == 0);
    say("rum_get", memory != NULL);
    /* A stranger would only create a name of its own. */
    int exists = memory != NULL;
    say("rum_free_hash", exists && rum_free_hash(memory, key) == 0);
    created("rum_create", exists ? rum_create(arguments[2], 1, 0) : NULL);
    created("rum_alloc_hash", exists ? rum_alloc_hash(1, key) : NULL);
    created("rum_alloc_hash_location", exists ? rum_alloc_hash_location(1, key, (Location){0}) : NULL);
    created("rum_alloc_segment", exists ? rum_alloc_segment(1, &key, NULL, 0) : NULL);
    created("rum_alloc_segment_on", exists ? rum_alloc_segment_on(1, &key, &silo, 1, 0) : NULL);
    return rum_end() != 0;
}
