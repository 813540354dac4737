/* Dask's workers spill, pause and are killed at parts of local memory. Under a pager, a paused one never resumes. */
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "runtimes.h"
#include "settings.h"

#define THRESHOLD(name) "DASK_DISTRIBUTED__WORKER__MEMORY__" name

/* Dask has no other way in than variables, which children inherit. */
void runtimes_size_dask(void)
{
    static const char *const names[] = {THRESHOLD("TARGET"), THRESHOLD("SPILL"), THRESHOLD("PAUSE"),
                                        THRESHOLD("TERMINATE")};
    struct heap_sizes sizes;
    if (strncmp(program_invocation_short_name, "python", strlen("python")) != 0 || !settings.children) return;
    if (!runtimes_measure(&sizes)) return;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) setenv(names[i], "False", 0);
}
