#define _GNU_SOURCE
#include "cpus.h"

#include "kernel.h"

enum { WORDS = 64 };

static uint64_t given[WORDS];
static int is_known;

void cpus_remember(void)
{
    if (!is_known) KERNEL(sched_getaffinity, 0, sizeof given, given);
    is_known = 1;
}

void cpus_widen(int other)
{
    uint64_t cpus[WORDS] = {0};
    if (KERNEL(sched_getaffinity, other, sizeof cpus, cpus) < 0) return;
    for (int i = 0; i < WORDS; i++) cpus[i] |= given[i];
    /* A seccomp filter may kill for this call. */
    if (!is_filtered()) KERNEL(sched_setaffinity, 0, sizeof cpus, cpus);
}
