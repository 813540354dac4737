/*
 * Obeys lines on stdin, and answers each with "done" or with "failed: " and the reason. Memory is filled with a byte.
 *   alloc NAME MIB BYTE [SILO]    anonymous memory, which it calls NAME; on that silo if one is given
 *   create NAME MIB BYTE [SILO]   a named segment
 *   write NAME, read NAME         opens one
 *   clone NAME                    begins a draft from one
 *   fill NAME 0 BYTE, check NAME 0 BYTE, flush NAME, publish NAME, close NAME
 *   follow NAME                   opens the next published version
 *   grant NAME 0 0 TENANT, revoke NAME 0 0 TENANT
 *   fork                          starts a child that lives until stdin closes
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "rum.h"

enum { NAMES_MAX = 8, WORD_MAX = 64 };

typedef struct {
    char name[WORD_MAX];
    unsigned char *memory;
    size_t size;
    uint64_t version;
} mapping;

static mapping mappings[NAMES_MAX];

static mapping *find(const char *name)
{
    mapping *it = mappings;
    while (it < mappings + NAMES_MAX - 1 && it->name[0] != 0 && strcmp(it->name, name) != 0) it++;
    snprintf(it->name, sizeof it->name, "%s", name);
    return it;
}

static int fill(mapping *it, int byte)
{
    return it->memory == NULL ? -1 : rum_flush(memset(it->memory, byte, it->size), it->size);
}

/* Returns 1 for wrong data. */
static int check(const mapping *it, int byte)
{
    for (size_t at = 0; at < it->size; at++)
        if (it->memory[at] != byte) return 1;
    return 0;
}

static int allocate(mapping *it, int named, size_t size, int byte, const char *silo)
{
    HASH_TYPE key = rum_key(it->name);
    Location there = {0};
    snprintf((char *)there.ip_addr, sizeof there.ip_addr, "%s", silo);
    it->size = size;
    it->memory = rum_alloc_segment(size, named ? &key : NULL, silo[0] ? &there : NULL, 0);
    return fill(it, byte);
}

static int start_child(void)
{
    pid_t child = fork();
    if (child != 0) return child < 0 ? -1 : 0;
    close(STDOUT_FILENO);
    close(STDERR_FILENO);
    poll(&(struct pollfd){.fd = STDIN_FILENO}, 1, -1);
    _exit(0);
}

static int obey(const char *verb, mapping *it, size_t mib, int byte, const char *silo)
{
    if (!strcmp(verb, "alloc") || !strcmp(verb, "create")) return allocate(it, verb[0] == 'c', mib << 20, byte, silo);
    if (!strcmp(verb, "fill")) return fill(it, byte);
    if (!strcmp(verb, "check")) return check(it, byte);
    if (!strcmp(verb, "flush")) return rum_flush(it->memory, it->size);
    if (!strcmp(verb, "publish")) return rum_publish(it->memory, NULL);
    if (!strcmp(verb, "close")) return rum_close(it->memory);
    if (!strcmp(verb, "grant")) return rum_grant(it->name, silo);
    if (!strcmp(verb, "revoke")) return rum_revoke(it->name, silo);
    if (!strcmp(verb, "follow")) {
        void *next = rum_open_next(it->name, &it->version, &it->size, -1);
        return next == NULL ? -1 : (it->memory = next, 0);
    }
    if (!strcmp(verb, "fork")) return start_child();
    it->memory = !strcmp(verb, "clone") ? rum_draft_clone(it->name, &it->size)
                                        : rum_open(it->name, verb[0] == 'w' ? RUM_WRITE : RUM_READ, &it->size);
    return it->memory == NULL ? -1 : 0;
}

int main(void)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (rum_init(NULL) != 0) return printf("failed: %s\n", rum_last_error()) > 0;
    for (char line[256]; fgets(line, sizeof line, stdin) != NULL;) {
        char verb[WORD_MAX] = "", name[WORD_MAX] = "", mib[32] = "", byte[32] = "", silo[32] = "";
        (void)sscanf(line, "%63s %63s %31s %31s %31s", verb, name, mib, byte, silo);
        int result = obey(verb, find(name), strtoul(mib, NULL, 10), (int)strtol(byte, NULL, 10), silo);
        if (result == 0) puts("done");
        else printf("failed: %s\n", result == 1 ? "wrong data" : rum_last_error());
    }
    return rum_end() != 0;
}
