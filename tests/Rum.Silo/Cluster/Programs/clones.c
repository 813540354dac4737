/* Clones for CloneTests. Where the test must act, the program prints a word and waits for a line. */
#include "../../../Rum.Client/Native/programs/check.h"

#include <pthread.h>
#include <stdatomic.h>

/* Two extents, with data at both ends and zeros between. */
enum { PART = 2 << 20, SIZE = (64 << 20) + PART - 5, TAIL = 64 << 20 };

static void store(char *segment, uint64_t seed)
{
    fill(segment, PART, seed);
    fill(segment + TAIL, SIZE - TAIL, seed + 1);
}

static void expect(const char *segment, uint64_t seed)
{
    verify(segment, PART, seed);
    verify(segment + TAIL, SIZE - TAIL, seed + 1);
    CHECK(segment[TAIL / 2] == 0, "an unwritten page is not zero");
}

static char *clone_as(const char *source, const char *name)
{
    HASH_TYPE key = rum_key(name);
    char *clone = rum_clone(source, &key);
    CHECK(clone != NULL, "rum_clone as %s", name);
    return clone;
}

static void refused(const void *source, const HASH_TYPE *key, const char *error)
{
    CHECK(rum_clone(source, key) == NULL, "expected %s", error);
    CHECK_ERROR(rum_last_error_code(), error);
}

static void await(const char *word)
{
    puts(word);
    fflush(stdout);
    CHECK(getchar() == '\n', "no answer to %s", word);
}

static atomic_int stopping;

static void *keep_writing(void *source)
{
    for (uint64_t seed = 100; !stopping; seed += 2) store(source, seed);
    return NULL;
}

/* The cache is smaller than the data, so the writer evicts pages of the source all through each clone. */
static void clone_under_writes(char *source)
{
    pthread_t writer;
    CHECK(pthread_create(&writer, NULL, keep_writing, source) == 0, "pthread_create");
    for (int round = 1; round <= 3; round++) {
        source[TAIL - 1] = (char)round;
        char *clone = rum_clone(source, NULL);
        CHECK(clone != NULL && clone[TAIL - 1] == round, "round %d", round);
        for (int at = 0; at < PART; at += PAGE) CHECK(*(uint64_t *)(clone + at) != 0, "page %d is empty", at / PAGE);
        CHECK(rum_free(clone) == 0, "rum_free");
    }
    stopping = 1;
    pthread_join(writer, NULL);
}

static void make(void)
{
    begin();
    HASH_TYPE first = rum_key("first");
    char *source = rum_alloc_segment(SIZE, NULL, NULL, RUM_COPIES(2));
    CHECK(source != NULL, "rum_alloc_segment");
    store(source, 10);
    long long fetched = stat_of("pager", "pages_fetched");
    char *clone = clone_as(source, "first");
    CHECK(stat_of("pager", "pages_fetched") == fetched, "the clone fetched pages");
    refused(source, &first, "AlreadyExists");
    CHECK(rum_close(clone) == 0, "rum_close");
    refused(source, &first, "AlreadyExists");
    refused(rum_open("first", RUM_READ, NULL), NULL, "ReadOnly");
    refused(rum_alloc(PART), NULL, "BadPointer");
    refused(source + PAGE, NULL, "BadPointer");
    refused(NULL, NULL, "BadPointer");
    clone_under_writes(source);

    store(source, 20);
    CHECK(rum_flush(NULL, 0) == 0, "rum_flush");
    await("kill");
    clone = clone_as(source, "second");
    store(source, 30);
    await("drain");
    expect(clone_as(source, "third"), 30);
    CHECK(rum_free(source) == 0, "rum_free");
    expect(clone, 20);
    store(clone, 40);
    finish();
}

static void check(void)
{
    begin();
    const char *names[] = {"first", "second", "third"};
    const uint64_t seeds[] = {10, 40, 30};
    for (int i = 0; i < 3; i++) {
        size_t size = 0;
        char *clone = rum_open(names[i], RUM_WRITE, &size);
        CHECK(clone != NULL && size == SIZE, "%s has %zu bytes", names[i], size);
        expect(clone, seeds[i]);
        CHECK(rum_close(clone) == 0, "rum_close");
    }
    char *again = rum_clone(rum_open("first", RUM_WRITE, NULL), NULL);
    CHECK(again != NULL, "a clone of a clone");
    expect(again, 10);
    finish();
}

/* On one silo of 32 MiB. Pages of sparse segments count once for each clone. */
static void fills_up(void)
{
    begin();
    HASH_TYPE key = rum_key("never");
    enum { USED = 12 << 20 };
    char *source = rum_alloc_segment((size_t)8 << 30, NULL, NULL, RUM_SPARSE);
    CHECK(source != NULL, "rum_alloc_segment");
    fill(source, USED, 1);
    char *clone = rum_clone(source, NULL);
    CHECK(clone != NULL, "rum_clone");
    refused(source, &key, "OutOfMemory");
    CHECK(rum_open("never", RUM_READ, NULL) == NULL, "the refused clone exists");
    fill(source, USED, 2);
    verify(clone, USED, 1);
    fill(clone, USED, 3);
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    verify(source, USED, 2);
    verify(clone, USED, 3);
    finish();
}

/* The test stalls the silo that holds the source, and kills this program while it waits. */
static void is_killed(void)
{
    begin();
    char *source = rum_alloc_segment(PART, NULL, NULL, 0);
    CHECK(source != NULL, "rum_alloc_segment");
    fill(source, PART, 1);
    CHECK(rum_flush(NULL, 0) == 0, "rum_flush");
    await("stall");
    clone_as(source, "never");
}

static void finds_none(void)
{
    begin();
    CHECK(rum_open("never", RUM_READ, NULL) == NULL, "an unfinished clone was opened");
    CHECK_ERROR(rum_last_error_code(), "NotFound");
    finish();
}

static const struct test tests[] = {
    {"make", make},           {"check", check},           {"fills_up", fills_up},
    {"is_killed", is_killed}, {"finds_none", finds_none},
};

int main(int argc, char **argv) { return RUN(tests); }
