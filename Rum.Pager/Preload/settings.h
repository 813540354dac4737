/* The environment as it was when the program started; some programs overwrite theirs. */
#ifndef RUM_PRELOAD_SETTINGS_H
#define RUM_PRELOAD_SETTINGS_H

#include <stddef.h>

extern struct settings {
    size_t small;       /* a process with less anonymous memory does not join the pager */
    size_t at_least;    /* with user_mode: the smallest mapping that is paged */
    int maps;           /* with user_mode: page the program's own mappings too, not only malloc's */
    int user_mode;      /* system calls cannot fault, and RUM_FAULT accepts that */
    int copies;         /* RUM_PAGER=copy */
    int statistics;     /* print them on exit */
    int requires;       /* exit if there is no remote memory */
    int children;       /* programs that it starts should be paged too */
    int first;          /* the id of the job's first process */
    int ends_container; /* this process or its parent is the first of a PID namespace */
    char name[32];      /* of the program */
    const char *job;    /* names the pager's socket */
    const char *path;   /* of this library */
    char **environment; /* for the pager */
} settings;

/* Returns 0 if there is no memory for them. */
int settings_read(void);

#endif
