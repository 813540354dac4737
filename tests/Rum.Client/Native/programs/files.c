/* Files on remote memory by the functions of rum.h. */
#include "check.h"

#include <pthread.h>
#include <semaphore.h>
#include <signal.h>

enum { BYTES = 1 << 20 };

static rum_dir *open_dir(const char *name)
{
    begin();
    rum_dir *dir = rum_dir_open(name, RUM_WRITE, 0, 5);
    CHECK(dir != NULL, "rum_dir_open");
    return dir;
}

static rum_file *open_file(rum_dir *dir, const char *name)
{
    rum_file *file = rum_file_open(dir, name, 1);
    CHECK(file != NULL, "rum_file_open");
    return file;
}

static void end(rum_dir *dir, rum_file *file, const char *name)
{
    CHECK(rum_file_close(file) == 0 && rum_file_delete(dir, name) == 0 && rum_dir_close(dir) == 0, "close");
    finish();
}

/* Any offset and length, by buffers here and in remote memory. */
static void reads_what_was_written(void)
{
    rum_dir *dir = open_dir("files.c: ranges");
    rum_file *file = open_file(dir, "a");
    char *model = calloc(1, BYTES), *local = malloc(BYTES), *remote = rum_alloc(BYTES);
    size_t length = 0;
    for (uint64_t i = 0; i < 400; i++) {
        size_t at = mix(i) % BYTES, bytes = mix(i + 1000) % (i % 8 == 0 ? BYTES : 9000);
        if (bytes > BYTES - at) bytes = BYTES - at;
        fill(model + at, bytes, i);
        char *buffer = i % 3 == 0 ? remote : local;
        memcpy(buffer, model + at, bytes);
        CHECK(rum_file_write(file, at, buffer, bytes) == (int64_t)bytes, "write %zu at %zu", bytes, at);
        if (bytes > 0 && at + bytes > length) length = at + bytes;
        CHECK(rum_file_length(file) == (int64_t)length, "length");
        at = mix(i + 2000) % BYTES;
        int64_t rest = at < length ? (int64_t)(length - at) : 0;
        memset(buffer, 1, BYTES);
        CHECK(rum_file_read(file, at, buffer, BYTES) == rest, "read at %zu of %zu", at, length);
        CHECK(memcmp(buffer, model + at, (size_t)rest) == 0, "the bytes at %zu differ", at);
        CHECK((size_t)rest == BYTES || buffer[rest] == 1, "it wrote beyond what it read");
    }
    rum_free(remote);
    end(dir, file, "a");
}

static void reads_zeros_where_nothing_is(void)
{
    rum_dir *dir = open_dir("files.c: zeros");
    rum_file *file = open_file(dir, "a");
    char *old = malloc(BYTES), *now = malloc(BYTES);
    memset(old, 'x', BYTES);
    CHECK(rum_file_write(file, 0, old, BYTES) == BYTES, "write");
    CHECK(rum_file_discard(file, 100, BYTES / 2) == 0, "discard");
    CHECK(rum_file_set_length(file, BYTES - 100) == 0 && rum_file_set_length(file, (uint64_t)BYTES * 4) == 0,
          "set_length");
    memset(old + 100, 0, BYTES / 2);
    memset(old + BYTES - 100, 0, 100);
    CHECK(rum_file_read(file, 0, now, BYTES) == BYTES && memcmp(old, now, BYTES) == 0, "discarded and cut off");
    memset(old, 0, BYTES);
    CHECK(rum_file_read(file, BYTES * 2, now, BYTES) == BYTES && memcmp(old, now, BYTES) == 0, "beyond");
    CHECK(rum_file_write(file, 5ull << 30, "far", 3) == 3, "far out");
    CHECK(rum_file_length(file) == (5ll << 30) + 3 && rum_file_read(file, 4ull << 30, now, BYTES) == BYTES
              && memcmp(old, now, BYTES) == 0,
          "between");
    /* Another file gets the places that this one had. */
    CHECK(rum_file_close(file) == 0 && rum_file_delete(dir, "a") == 0, "delete");
    file = open_file(dir, "b");
    CHECK(rum_file_set_length(file, BYTES) == 0 && rum_file_read(file, 0, now, BYTES) == BYTES
              && memcmp(old, now, BYTES) == 0,
          "what was another's");
    end(dir, file, "b");
}

struct chain {
    rum_file *file;
    uint64_t left;
    char page[PAGE];
    sem_t over;
    int error;
};

static void next(void *state, int64_t bytes, int error)
{
    struct chain *chain = state;
    chain->error = error;
    CHECK(error == 0 && bytes == PAGE, "%lld bytes", (long long)bytes);
    /* At most one deep: a function may begin the next operation. */
    if (--chain->left == 0) sem_post(&chain->over);
    else rum_file_write_async(chain->file, chain->left * PAGE, chain->page, PAGE, next, chain);
}

static void goes_on_from_one_end_to_the_next(void)
{
    rum_dir *dir = open_dir("files.c: chains");
    rum_file *file = open_file(dir, "a");
    static struct chain chains[16];
    for (int i = 0; i < 16; i++) {
        chains[i].file = file;
        chains[i].left = 200;
        sem_init(&chains[i].over, 0, 0);
        memset(chains[i].page, i + 1, PAGE);
        rum_file_write_async(file, chains[i].left * PAGE, chains[i].page, PAGE, next, &chains[i]);
    }
    for (int i = 0; i < 16; i++) sem_wait(&chains[i].over);
    char page[PAGE];
    for (uint64_t at = 1; at <= 200; at++) {
        CHECK(rum_file_read(file, at * PAGE, page, PAGE) == PAGE && page[0] > 0, "page %llu", (unsigned long long)at);
        for (int i = 1; i < PAGE; i++) CHECK(page[i] == page[0], "page %llu is of two writes", (unsigned long long)at);
    }
    end(dir, file, "a");
}

/* Threads that wait and threads that are told, in the same pages; each has cells of its own. */
enum { THREADS = 8, CELL = 1000, CELLS = 200, ROUNDS = 10 };

struct worker {
    rum_file *file;
    uint64_t number;
    sem_t told;
    int64_t bytes;
};

static void tell(void *state, int64_t bytes, int error)
{
    struct worker *worker = state;
    CHECK(error == 0, "told of an error");
    worker->bytes = bytes;
    sem_post(&worker->told);
}

static void *work(void *argument)
{
    struct worker *worker = argument;
    char cell[CELL], found[CELL];
    for (uint64_t round = 0; round < ROUNDS; round++) {
        for (uint64_t i = 0; i < CELLS; i++) {
            uint64_t at = (i * THREADS + worker->number) * CELL;
            fill(cell, CELL, at + round);
            if (worker->number % 2 == 0) {
                CHECK(rum_file_write(worker->file, at, cell, CELL) == CELL
                          && rum_file_read(worker->file, at, found, CELL) == CELL,
                      "by itself");
            } else {
                rum_file_write_async(worker->file, at, cell, CELL, tell, worker);
                while (sem_wait(&worker->told) != 0) {}
                rum_file_read_async(worker->file, at, found, CELL, tell, worker);
                while (sem_wait(&worker->told) != 0) {}
                CHECK(worker->bytes == CELL, "%lld bytes", (long long)worker->bytes);
            }
            verify(found, CELL, at + round);
        }
    }
    return NULL;
}

static void serves_threads_that_wait_and_threads_that_are_told(void)
{
    rum_dir *dir = open_dir("files.c: threads");
    rum_file *file = open_file(dir, "a");
    pthread_t threads[THREADS];
    static struct worker workers[THREADS];
    for (uint64_t i = 0; i < THREADS; i++) {
        workers[i] = (struct worker){.file = file, .number = i};
        sem_init(&workers[i].told, 0, 0);
        CHECK(pthread_create(&threads[i], NULL, work, &workers[i]) == 0, "a thread");
    }
    for (int i = 0; i < THREADS; i++) pthread_join(threads[i], NULL);
    char found[CELL];
    for (uint64_t at = 0; at < (uint64_t)THREADS * CELLS * CELL; at += CELL) {
        CHECK(rum_file_read(file, at, found, CELL) == CELL, "read");
        verify(found, CELL, at + ROUNDS - 1);
    }
    end(dir, file, "a");
}

static int count(void *state, const char *name, uint64_t length)
{
    (void)length;
    char *last = state;
    CHECK(strcmp(last, name) < 0, "%s comes after %s", name, last);
    strcpy(last, name);
    return strcmp(name, "n-0500") == 0;
}

static void has_thousands_of_files(void)
{
    enum { FILES = 1500 };
    rum_dir *dir = open_dir("files.c: many");
    char name[300], last[300] = "";
    for (int i = 0; i < FILES; i++) {
        snprintf(name, sizeof name, "n-%04d", i);
        rum_file *file = open_file(dir, name);
        CHECK(rum_file_write(file, 0, name, 7) == 7 && rum_file_close(file) == 0, "%s", name);
    }
    CHECK(rum_dir_close(dir) == 0, "close");
    dir = rum_dir_open("files.c: many", RUM_WRITE, 0, 0);
    CHECK(dir != NULL && rum_dir_list(dir, "n-", count, last) == 0 && strcmp(last, "n-0500") == 0, "listed to %s",
          last);
    for (int i = 0; i < FILES; i++) {
        char found[8] = "";
        snprintf(name, sizeof name, "n-%04d", i);
        rum_file *file = rum_file_open(dir, name, 0);
        CHECK(file != NULL && rum_file_read(file, 0, found, sizeof found) == 7 && strcmp(found, name) == 0, "%s has %s",
              name, found);
        CHECK(rum_file_close(file) == 0 && rum_file_delete(dir, name) == 0, "delete");
    }
    last[0] = 0;
    CHECK(rum_dir_list(dir, NULL, count, last) == 0 && last[0] == 0, "%s is left", last);
    CHECK(rum_dir_close(dir) == 0, "close");
    finish();
}

static int under_way;

static void write_again(void *state, int64_t bytes, int error)
{
    static char pages[BYTES] = {1};
    (void)bytes;
    if (error) __atomic_sub_fetch(&under_way, 1, __ATOMIC_SEQ_CST);
    else rum_file_write_async(state, 0, pages, BYTES, write_again, state);
}

struct maker {
    rum_dir *dir;
    char name[2];
    sem_t at_work;
    pthread_t thread;
};

static void *make_files_until_refused(void *argument)
{
    struct maker *maker = argument;
    rum_file *file;
    while ((file = rum_file_open(maker->dir, maker->name, 1)) != NULL && rum_file_write(file, 0, "a", 1) == 1
           && rum_file_close(file) == 0 && rum_file_delete(maker->dir, maker->name) == 0)
        sem_post(&maker->at_work);
    return NULL;
}

/* As a busy machine does, in the middle of a call and for longer than rum_end takes. */
static void lose_processor(int number)
{
    (void)number;
    nanosleep(&(struct timespec){.tv_nsec = 50000000}, NULL);
}

static void ends_while_files_are_in_use(void)
{
    sigaction(SIGUSR1, &(struct sigaction){.sa_handler = lose_processor, .sa_flags = SA_RESTART}, NULL);
    for (int round = 0; round < ROUNDS; round++) {
        rum_dir *dir = open_dir("files.c: in use");
        struct maker makers[THREADS];
        for (int i = 0; i < THREADS; i++) {
            makers[i] = (struct maker){.dir = dir, .name = {(char)('a' + i)}};
            sem_init(&makers[i].at_work, 0, 0);
            pthread_create(&makers[i].thread, NULL, make_files_until_refused, &makers[i]);
        }
        for (int i = 0; i < THREADS; i++) sem_wait(&makers[i].at_work);
        under_way = 1;
        write_again(open_file(dir, "told"), 0, 0);
        for (int i = 0; i < THREADS; i++) pthread_kill(makers[i].thread, SIGUSR1);
        if (round % 2 == 1) CHECK(rum_dir_close(dir) == 0, "close");
        finish();
        CHECK(__atomic_load_n(&under_way, __ATOMIC_SEQ_CST) == 0, "a write's end is never told");
        for (int i = 0; i < THREADS; i++) pthread_join(makers[i].thread, NULL);
    }
    begin();
    CHECK(rum_dir_delete("files.c: in use") == 0, "delete");
    finish();
}

static void says_what_is_wrong(void)
{
    CHECK(rum_dir_open("a", RUM_WRITE, 0, 0) == NULL, "before rum_init");
    CHECK_ERROR(rum_last_error_code(), "NotInitialized");
    rum_dir *dir = open_dir("files.c: errors");
    char name[300], byte = 1;
    memset(name, 'a', sizeof name);
    name[256] = 0;
    CHECK(rum_file_open(dir, name, 1) == NULL, "256 bytes");
    CHECK_ERROR(rum_last_error_code(), "InvalidArgument");
    name[255] = 0;
    rum_file *file = open_file(dir, name);
    CHECK(rum_file_open(dir, "\xff", 1) == NULL, "no UTF-8");
    CHECK_ERROR(rum_last_error_code(), "InvalidArgument");
    CHECK(rum_file_open(dir, "b", 0) == NULL, "there is none");
    CHECK_ERROR(rum_last_error_code(), "NotFound");
    CHECK_ERROR(rum_file_delete(dir, "b"), "NotFound");
    CHECK_ERROR((int)-rum_file_write(file, (uint64_t)1 << 55, &byte, 1), "InvalidArgument");
    CHECK_ERROR((int)-rum_file_read(file, ~0ull, &byte, 1), "InvalidArgument");
    CHECK_ERROR((int)-rum_file_read((rum_file *)dir, 0, &byte, 1), "BadPointer");
    CHECK_ERROR((int)-rum_file_read(NULL, 0, &byte, 1), "BadPointer");
    CHECK(rum_file_write(file, 0, &byte, 1) == 1 && rum_file_delete(dir, name) == 0, "delete what is open");
    CHECK_ERROR((int)-rum_file_write(file, 0, &byte, 1), "NotFound");
    CHECK(strstr(rum_last_error(), "was deleted") != NULL, "words");
    CHECK(rum_file_close(file) == 0, "close");
    CHECK_ERROR(rum_file_close(file), "BadPointer");
    CHECK(rum_dir_open("files.c: none", RUM_READ, 0, 0) == NULL, "there is none");
    CHECK_ERROR(rum_last_error_code(), "NotFound");
    CHECK(rum_dir_close(dir) == 0, "close");
    dir = rum_dir_open("files.c: errors", RUM_READ, 0, 0);
    CHECK(dir != NULL && rum_file_open(dir, "b", 1) == NULL, "read-only");
    CHECK_ERROR(rum_last_error_code(), "ReadOnly");
    CHECK_ERROR(rum_dir_delete("files.c: errors"), "SegmentBusy");
    CHECK(rum_dir_close(dir) == 0 && rum_dir_delete("files.c: errors") == 0, "close");
    CHECK_ERROR(rum_dir_delete("files.c: errors"), "NotFound");
    dir = rum_dir_open("files.c: closed", RUM_WRITE, 0, 0);
    file = open_file(dir, "a");
    CHECK(rum_file_write(file, 0, &byte, 1) == 1 && rum_dir_close(dir) == 0, "close before the file");
    CHECK_ERROR((int)-rum_file_write(file, 0, &byte, 1), "NotFound");
    CHECK_ERROR((int)-rum_file_read(file, 0, &byte, 1), "NotFound");
    CHECK(rum_file_close(file) == 0, "close after the directory");
    finish();
    begin();
    CHECK_ERROR((int)-rum_file_read(file, 0, &byte, 1), "BadPointer");
    CHECK(rum_dir_delete("files.c: closed") == 0, "delete");
    finish();
}

static const struct test tests[] = {
    {"reads_what_was_written", reads_what_was_written},
    {"reads_zeros_where_nothing_is", reads_zeros_where_nothing_is},
    {"goes_on_from_one_end_to_the_next", goes_on_from_one_end_to_the_next},
    {"serves_threads_that_wait_and_threads_that_are_told", serves_threads_that_wait_and_threads_that_are_told},
    {"ends_while_files_are_in_use", ends_while_files_are_in_use},
    {"has_thousands_of_files", has_thousands_of_files},
    {"says_what_is_wrong", says_what_is_wrong},
};

int main(int argc, char **argv) { return RUN(tests); }
