/* Several pager engines on a real silo. The memory spans three extents, so that it belongs to several of them. */
#include "check.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/mman.h>

enum { EXTENT = 64 << 20, SIZE = 2 * EXTENT + (8 << 20), THREADS = 16, PATIENCE_S = 120 };

/* Every third page is used. Each thread owns one word in it. */
enum { STEP = 3 * PAGE, USED = SIZE / STEP };

static unsigned char *memory;
static uint32_t versions[THREADS][USED];
static atomic_int stop;

static volatile uint32_t *word_of(unsigned char *base, size_t thread, size_t page)
{
    return (volatile uint32_t *)(base + page * STEP) + 64 * thread;
}

static void *update(void *number)
{
    size_t thread = (size_t)number;
    for (uint64_t turn = thread << 40; !stop; turn++) {
        size_t page = mix(turn) % USED;
        volatile uint32_t *word = word_of(memory, thread, page);
        CHECK(*word == versions[thread][page], "page %zu has %u, not %u", page, *word, versions[thread][page]);
        *word = ++versions[thread][page];
    }
    return NULL;
}

/* Whether there are so many engines, or else the workers that the test has asked for. */
static int has_started(long long engines)
{
    const char *workers = getenv("RUM_WORKERS");
    if (workers != NULL && getenv("RUM_PAGERS") == NULL)
        return stat_of("pager", "workers") == strtoll(workers, NULL, 10);
    return stat_of("pager", "engines") >= engines;
}

/* Runs the threads until those have started, and they have written back some more pages. */
static void update_until(long long engines)
{
    pthread_t threads[THREADS];
    stop = 0;
    for (size_t i = 0; i < THREADS; i++) CHECK(pthread_create(&threads[i], NULL, update, (void *)i) == 0, "thread");
    double end = now_s() + PATIENCE_S;
    for (long long goal = -1; goal < 0 || stat_of("pager", "write_backs") < goal; usleep(10000)) {
        CHECK(now_s() < end, "%lld engines", stat_of("pager", "engines"));
        if (goal < 0 && has_started(engines)) goal = stat_of("pager", "write_backs") + (long long)times(1, 2) * USED;
    }
    stop = 1;
    for (size_t i = 0; i < THREADS; i++) pthread_join(threads[i], NULL);
}

static void verify_versions(unsigned char *base)
{
    for (size_t page = 0; page < USED; page++)
        for (size_t thread = 0; thread < THREADS; thread++)
            CHECK(*word_of(base, thread, page) == versions[thread][page], "page %zu, thread %zu", page, thread);
}

static void allocate(const HASH_TYPE *key)
{
    begin();
    memory = rum_alloc_segment(SIZE, key, NULL, RUM_SPARSE);
    CHECK(memory != NULL, "rum_alloc_segment");
}

static void one_thread_keeps_one_engine_and_more_start_another(void)
{
    allocate(NULL);
    for (uint64_t turn = 0; turn < 4ULL * USED; turn++) {
        size_t page = mix(turn) % USED;
        *word_of(memory, 0, page) = ++versions[0][page];
    }
    CHECK(stat_of("pager", "engines") == 1, "%lld engines", stat_of("pager", "engines"));
    update_until(2);
    verify_versions(memory);
    finish();
}

static void the_next_writer_finds_what_all_engines_wrote(void)
{
    HASH_TYPE key = rum_key("pagers");
    allocate(&key);
    for (int session = 0; session < 2; session++) {
        update_until(4);
        finish();
        begin();
        memory = rum_open("pagers", RUM_WRITE, NULL);
        CHECK(memory != NULL, "rum_open");
        verify_versions(memory);
    }
    CHECK(rum_free_hash(memory, key) == 0, "rum_free_hash");
    finish();
}

static void a_clone_has_the_stores_of_all_engines(void)
{
    allocate(NULL);
    update_until(4);
    unsigned char *clone = rum_clone(memory, NULL);
    CHECK(clone != NULL, "rum_clone");
    for (size_t page = 0; page < USED; page++) ++*word_of(memory, 0, page);
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    verify_versions(clone);
    memory = clone;
    update_until(4);
    verify_versions(clone);
    finish();
}

static void a_child_gets_no_remote_memory_and_the_parent_goes_on(void)
{
    allocate(NULL);
    update_until(4);
    for (size_t at = 0; at < SIZE; at += EXTENT) {
        pid_t child = fork();
        if (child == 0) _exit(*(volatile unsigned char *)(memory + at) * 0);
        int status;
        CHECK(waitpid(child, &status, 0) == child, "%s", strerror(errno));
        CHECK(WIFSIGNALED(status) && WTERMSIG(status) == SIGSEGV, "status %x", status);
    }
    update_until(4);
    verify_versions(memory);
    finish();
}

static void system_calls_and_advice_cross_from_one_engine_to_the_next(void)
{
    enum { HALF = 8 * PAGE };
    static unsigned char local[2 * HALF];
    allocate(NULL);
    unsigned char *across = memory + EXTENT - HALF;
    int ends[2];
    fill(local, sizeof local, 1);
    CHECK(pipe(ends) == 0 && write(ends[1], local, sizeof local) == sizeof local, "%s", strerror(errno));
    CHECK(read(ends[0], across, sizeof local) == sizeof local, "%s", strerror(errno));
    CHECK(mprotect(across, sizeof local, PROT_READ) == 0 && rum_flush_cache() == 0, "%s", strerror(errno));
    verify(across, sizeof local, 1);
    CHECK(mprotect(across, sizeof local, PROT_READ | PROT_WRITE) == 0, "%s", strerror(errno));
    CHECK(madvise(across, sizeof local, MADV_DONTNEED) == 0 && rum_flush_cache() == 0, "%s", strerror(errno));
    for (size_t i = 0; i < sizeof local; i++) CHECK(across[i] == 0, "byte %zu is %d", i, across[i]);
    finish();
}

static const struct test tests[] = {
    {"one_thread_keeps_one_engine_and_more_start_another", one_thread_keeps_one_engine_and_more_start_another},
    {"the_next_writer_finds_what_all_engines_wrote", the_next_writer_finds_what_all_engines_wrote},
    {"a_clone_has_the_stores_of_all_engines", a_clone_has_the_stores_of_all_engines},
    {"a_child_gets_no_remote_memory_and_the_parent_goes_on", a_child_gets_no_remote_memory_and_the_parent_goes_on},
    {"system_calls_and_advice_cross_from_one_engine_to_the_next",
     system_calls_and_advice_cross_from_one_engine_to_the_next},
};

int main(int argc, char **argv) { return RUN(tests); }
