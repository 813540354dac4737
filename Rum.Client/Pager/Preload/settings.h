/* The environment as it was when the program started; some programs overwrite theirs. */
#ifndef RUM_PRELOAD_SETTINGS_H
#define RUM_PRELOAD_SETTINGS_H

#include <stddef.h>

extern struct settings {
    size_t small;       /* a process with less anonymous memory need not join the pager */
    size_t memory;      /* RUM_RUN_MEMORY, or 0 */
    size_t at_least;    /* with user_mode: the smallest mapping that is paged */
    int maps;           /* with user_mode: page the program's own mappings too, not only malloc's */
    int user_mode;      /* system calls cannot fault, and RUM_FAULT accepts that */
    int musl;           /* the loader of musl has preloaded this library */
    int has_library;    /* the program is linked to a C library, which may be musl */
    int redirects;      /* system calls in the code of the program or of musl are redirected */
    int evicts_early;   /* RUM_CACHE or RUM_RUN_MAX_STALL: pages may leave although they fit */
    int copies;         /* RUM_PAGER=copy */
    int has_shm;        /* RUM_RUN_SHM: /dev/shm is the job's own, unless that has failed */
    int statistics;     /* print them on exit */
    int summarizes;     /* that, or write a report */
    int requires;       /* exit if there is no remote memory */
    int is_starter;     /* this process only starts the job (starter.h) */
    int children;       /* programs that it starts should be paged too */
    int first;          /* the id of the job's first process */
    int ends_container; /* this process or its parent is the first of a PID namespace */
    char name[32];      /* of the program */
    const char *job;    /* names the pager's socket */
    const char *path;   /* of this library */
    char **environment; /* for the job's helpers */
} settings;

/* program: its first argument. path: of this library. Returns NULL, or why nothing can be paged. */
const char *settings_read(char **environment, const char *program, const char *path);

#endif
