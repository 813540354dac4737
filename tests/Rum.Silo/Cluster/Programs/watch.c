/* Watches the name "prices", for WatchTests and UpgradeTests. */
#include "../../../Rum.Client/Native/programs/check.h"

#include <math.h>
#include <pthread.h>

static void follow(void)
{
    rum_segment_state state = {0};
    begin();
    CHECK_ERROR(rum_watch("prices", &state, 0), "Timeout");
    for (;;) {
        printf("%llu %llu %d\n", (unsigned long long)state.version, (unsigned long long)state.size, state.lost);
        CHECK(fflush(stdout) == 0 && rum_watch("prices", &state, -1) == 0, "rum_watch");
    }
}

static void *wait_for_the_end(void *unused)
{
    rum_segment_state state = {0};
    CHECK_ERROR(rum_watch("never", &state, -1), "NotInitialized");
    return unused;
}

static void alone(void)
{
    rum_segment_state state = {0};
    pthread_t waiter = 0;
    CHECK_ERROR(rum_watch("own", &state, 0), "NotInitialized");
    begin();
    CHECK(pthread_create(&waiter, NULL, wait_for_the_end, NULL) == 0, "pthread_create");
    CHECK_ERROR(rum_watch(NULL, &state, 0), "InvalidArgument");
    CHECK_ERROR(rum_watch("own", NULL, 0), "InvalidArgument");
    CHECK_ERROR(rum_watch("own", &state, NAN), "InvalidArgument");
    /* A program sees its own changes without waiting. */
    for (size_t size = 1; size < 10; size++) {
        void *own = rum_create("own", size * PAGE, 0);
        CHECK(rum_watch("own", &state, 0) == 0 && state.size == size * PAGE, "created");
        CHECK(rum_free(own) == 0 && rum_watch("own", &state, 0) == 0 && state.version == 0, "deleted");
    }
    double began = now_s();
    CHECK_ERROR(rum_watch("own", &state, 0.2), "Timeout");
    CHECK(now_s() - began >= 0.2, "it returned early");
    finish();
    CHECK(pthread_join(waiter, NULL) == 0, "pthread_join");
}

int main(int argc, char **argv)
{
    static const struct test tests[] = {{"follow", follow}, {"alone", alone}};
    return RUN(tests);
}
