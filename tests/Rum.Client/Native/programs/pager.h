/* Finds the pager of this process's job. */
#ifndef PAGER_H
#define PAGER_H

#include <dirent.h>

#include "check.h"

static inline int is_own_pager(const char *process)
{
    static char text[1 << 16];
    char path[300], job[100];
    (void)snprintf(path, sizeof path, "/proc/%s/environ", process);
    (void)snprintf(job, sizeof job, "RUM_RUN_JOB=%s", getenv("RUM_RUN_JOB"));
    FILE *file = fopen(path, "r");
    if (file == NULL) return 0;
    size_t bytes = fread(text, 1, sizeof text, file);
    return fclose(file) == 0 && memmem(text, bytes, job, strlen(job) + 1) != NULL
        && memmem(text, bytes, "LD_PRELOAD=", strlen("LD_PRELOAD=")) == NULL;
}

static inline pid_t own_pager(void)
{
    pid_t pager = 0;
    DIR *processes = opendir("/proc");
    for (struct dirent *entry; pager == 0 && (entry = readdir(processes)) != NULL;)
        if (is_own_pager(entry->d_name)) pager = (pid_t)strtol(entry->d_name, NULL, 10);
    CHECK(closedir(processes) == 0 && pager > 0, "there is no pager");
    return pager;
}

#endif
