#define _GNU_SOURCE
#include "starter.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "growth.h"
#include "patch.h"
#include "report.h"
#include "settings.h"
#include "shared_memory.h"

enum { EXIT_NOT_FOUND = 127 };

static int preload(const char *library)
{
    const char *others = getenv("LD_PRELOAD");
    char *list = NULL;
    if (others == NULL || *others == 0) return setenv("LD_PRELOAD", library, 1);
    int result = asprintf(&list, "%s:%s", library, others) < 0 ? -1 : setenv("LD_PRELOAD", list, 1);
    if (result == 0) free(list);
    return result;
}

static void mount_shm(void)
{
    const char *why = shared_memory_mount();
    if (why == NULL) return;
    report(STDERR_FILENO, settings.requires ? "--shm is unavailable: " : "/dev/shm stays the machine's: ", why);
    if (settings.requires) _exit(EXIT_FAILURE);
}

/*
 * The program starts like any child of a job (exec.h), so a static one gets the library, and one that cannot be paged
 * is reported. If the redirection fails, it fails in the program too, which says why.
 */
void starter_run(const char *library, char **words)
{
    settings.is_starter = 1;
    growth_stay_local();
    if (preload(library) == 0 && unsetenv("RUM_RUN_JOB") == 0) {
        if (settings_read(environ, words[0], library) == NULL && setenv("RUM_RUN_JOB", settings.job, 1) == 0) {
            if (settings.has_shm) mount_shm();
            patch_library();
        }
        execvp(words[0], words);
    }
    dprintf(STDERR_FILENO, "rum: cannot run %s: %m\n", words[0]);
    _exit(EXIT_NOT_FOUND);
}
