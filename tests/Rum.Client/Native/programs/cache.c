/* Run with RUM_CACHE=auto in a cgroup of 128M. */
#include "check.h"

enum { MIB = 1 << 20 };

static long long cache_mib(void) { return stat_of("pager", "cache_bytes") / MIB; }

static void follows_the_free_memory(void)
{
    enum { REMOTE = 160 * MIB, LOCAL_MIB = 64, STEP_MIB = 1, BUDGET_MIB = 122 };
    begin();
    char *remote = rum_alloc(REMOTE), *local = malloc((size_t)LOCAL_MIB * MIB);
    CHECK(remote != NULL && local != NULL, "rum_alloc");
    fill(remote, REMOTE, 3);
    long long full = cache_mib();
    CHECK(full > 80 && full < 128, "the cache has %lld MiB", full);
    for (int used = 0; used < LOCAL_MIB; used += STEP_MIB) {
        /* Not from the statistics, which take memory each time that they are read. */
        while (status_mib("RssAnon:") >= BUDGET_MIB) usleep(1000);
        fill(local + (size_t)used * MIB, (size_t)STEP_MIB * MIB, 5);
    }
    verify(remote, REMOTE, 3);
    verify(local, MIB, 5);
    free(local);
    while (cache_mib() < full - LOCAL_MIB / 2) usleep(20000);
    finish();
}

static const struct test tests[] = {{"follows_the_free_memory", follows_the_free_memory}};

int main(int argc, char **argv) { return RUN(tests); }
