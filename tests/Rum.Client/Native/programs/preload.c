/* What programs do with memory from malloc and mmap. Run by rum run --mmap --cache 2M --at-least 4K. */
#include "check.h"

#include <errno.h>
#include <malloc.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>

enum { SIZE = 6 << 20, THREADS = 8, ROUNDS = 300, SLOTS = 64 };

static char *early;

__attribute__((constructor)) static void allocate_early(void)
{
    early = malloc(SIZE);
    fill(early, SIZE, 7);
}

static void write_late(void)
{
    verify(early, SIZE, 7);
    puts("still there at exit");
}

static void has_memory_from_the_first_to_the_last(void)
{
    atexit(write_late);
    verify(early, SIZE, 7);
}

/* What one thread allocates another one frees. */
static void *allocate_and_free(void *number)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static struct { unsigned char *p; size_t size; uint64_t seed; } slots[SLOTS];
    uint64_t random = (uint64_t)(uintptr_t)number;
    for (int i = 0; i < ROUNDS; i++) {
        random = mix(random + 1);
        size_t slot = random % SLOTS, size = 1 + (random >> 20) % (100 << 10);
        unsigned char *mine = malloc(size);
        fill(mine, size, random);
        pthread_mutex_lock(&lock);
        unsigned char *p = slots[slot].p;
        size_t before = slots[slot].size;
        uint64_t seed = slots[slot].seed;
        slots[slot].p = mine;
        slots[slot].size = size;
        slots[slot].seed = random;
        pthread_mutex_unlock(&lock);
        if (p == NULL) continue;
        verify(p, before, seed);
        if (i % 3 == 0) p = realloc(p, before * 2);
        if (i % 3 == 0) verify(p, before, seed);
        free(p);
    }
    return NULL;
}

static void serves_threads(void)
{
    pthread_t threads[THREADS];
    for (uintptr_t i = 0; i < THREADS; i++)
        CHECK(pthread_create(&threads[i], NULL, allocate_and_free, (void *)(i + 1)) == 0, "thread");
    for (int i = 0; i < THREADS; i++) pthread_join(threads[i], NULL);
}

static void aligns_clears_and_measures(void)
{
    for (size_t alignment = sizeof(void *); alignment <= 1 << 20; alignment *= 2) {
        void *p;
        CHECK(posix_memalign(&p, alignment, 100000) == 0 && (uintptr_t)p % alignment == 0, "aligned to %zu: %p",
              alignment, p);
        CHECK(malloc_usable_size(p) >= 100000, "%zu", malloc_usable_size(p));
        memset(p, 1, 100000);
        free(p);
        unsigned char *zeros = calloc(100, 1000);
        for (int i = 0; i < 100000; i++) CHECK(zeros[i] == 0, "byte %d", i);
        free(zeros);
    }
    void *p;
    volatile size_t many = SIZE_MAX / 2;
    CHECK(posix_memalign(&p, 24, 100000) == EINVAL, "24 is no power of two");
    CHECK(reallocarray(NULL, many, 3) == NULL && errno == ENOMEM, "it overflows");
    CHECK(calloc(many, 3) == NULL, "it overflows");
    free(NULL);
}

static void keeps_what_calls_on_mappings_promise(void)
{
    char *p = aligned_alloc(PAGE, SIZE);
    fill(p, SIZE, 1);
    CHECK(madvise(p, SIZE, MADV_DONTNEED) == 0, "madvise");
    for (int i = 0; i < SIZE; i += 512) CHECK(p[i] == 0, "byte %d", i);
    free(p);

    p = mmap(NULL, SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    CHECK(p != MAP_FAILED && p[SIZE - 1] == 0, "mmap");
    fill(p, SIZE, 2);
    p = mremap(p, SIZE, 2 * SIZE, MREMAP_MAYMOVE);
    CHECK(p != MAP_FAILED && p[SIZE + 5] == 0, "mremap");
    verify(p, SIZE, 2);
    CHECK(mprotect(p, SIZE, PROT_READ) == 0 && mprotect(p, SIZE, PROT_READ | PROT_WRITE) == 0, "mprotect");
    /* In parts, as allocators do that align what they map. */
    CHECK(munmap(p + SIZE, SIZE) == 0, "the second half");
    verify(p, SIZE, 2);
    CHECK(munmap(p, PAGE) == 0 && munmap(p + PAGE, SIZE - PAGE) == 0, "the rest");
}

static int in_child(void (*act)(char *memory), char *memory)
{
    fflush(stdout);
    pid_t child = fork();
    if (child == 0) {
        act(memory);
        fflush(stdout);
        _exit(0);
    }
    fill(memory, SIZE, 9); /* the child has what was there before */
    int status;
    waitpid(child, &status, 0);
    fill(memory, SIZE, 4);
    return status;
}

static void use(char *memory)
{
    verify(memory, SIZE, 4);
    fill(memory, SIZE, 5);
    memory = realloc(memory, 2 * SIZE);
    verify(memory, SIZE, 5);
    free(memory);
}

static void use_in_a_child(char *memory)
{
    CHECK(in_child(use, memory) == 0, "the grandchild failed");
}

static void start_a_program(char *memory)
{
    (void)memory;
    execlp("true", "true", NULL);
}

static void gives_children_a_copy(void)
{
    char *p = malloc(SIZE);
    fill(p, SIZE, 4);
    CHECK(in_child(use, p) == 0, "the child failed");
    CHECK(in_child(use_in_a_child, p) == 0, "the child failed");
    CHECK(in_child(start_a_program, p) == 0, "the program failed");
    verify(p, SIZE, 4);
    free(p);
}

enum { MIB = 1 << 20, RW = PROT_READ | PROT_WRITE, ANONYMOUS = MAP_PRIVATE | MAP_ANONYMOUS };

/* Uses more memory than the cache holds, so that the pager evicts and the heap hands out what it has got back. */
static void churn(void)
{
    char *block = malloc(SIZE), *area = mmap(NULL, SIZE, RW, ANONYMOUS, -1, 0);
    fill(block, SIZE, 8);
    fill(area, SIZE, 8);
    free(block);
    CHECK(munmap(area, SIZE) == 0, "munmap");
}

static void leaves_a_file_alone_that_was_mapped_over_remote_memory(void)
{
    static char content[MIB];
    int file = fileno(tmpfile());
    /* Otherwise free would keep the block, and malloc would hand out the file's pages. */
    mallopt(M_MMAP_THRESHOLD, MIB);
    fill(content, MIB, 3);
    CHECK(write(file, content, MIB) == MIB, "write");
    for (int from_malloc = 0; from_malloc <= 1; from_malloc++) {
        char *p = from_malloc ? aligned_alloc(PAGE, 3 * MIB) : mmap(NULL, 3 * MIB, RW, ANONYMOUS, -1, 0);
        char *middle = p + MIB + 5 * PAGE;
        CHECK(mmap(middle, MIB, RW, MAP_SHARED | MAP_FIXED, file, 0) == middle, "MAP_FIXED");
        /* The pager fills runs of pages ahead of these stores, up and down, and must stop at the file. */
        if (from_malloc) churn();
        for (char *at = p; at < middle; at += PAGE) *at = 1;
        for (char *at = p + 3 * MIB - PAGE; at >= middle + MIB; at -= PAGE) *at = 1;
        churn();
        verify(middle, MIB, 3);
        CHECK(middle[-PAGE] == 1 && middle[MIB] == 1, "its neighbours");
        CHECK(mmap(p, PAGE, RW, MAP_SHARED | MAP_FIXED, -1, 0) == MAP_FAILED && p[0] == 1, "a bad descriptor");
        if (from_malloc) free(p);
        else CHECK(munmap(p, 3 * MIB) == 0, "munmap");
        churn();
        CHECK(pread(file, content, MIB, 0) == MIB, "pread");
        verify(content, MIB, 3);
    }
}

static void obeys_map_fixed(void)
{
    char *p = mmap(NULL, SIZE, RW, ANONYMOUS, -1, 0);
    fill(p, SIZE, 1);
    CHECK(munmap(p, SIZE) == 0 && mmap(p, SIZE, RW, ANONYMOUS | MAP_FIXED, -1, 0) == p && p[9] == 0, "again");
    fill(p, SIZE, 2);
    churn();
    verify(p, SIZE, 2);

    CHECK(mprotect(p, MIB, PROT_NONE) == 0 && mmap(p, MIB, RW, ANONYMOUS | MAP_FIXED, -1, 0) == p, "commit");
    fill(p, MIB, 3);
    /* Unmapping a part twice does not give away the rest. */
    for (int i = 0; i < 2; i++) CHECK(munmap(p + SIZE / 2, SIZE / 2) == 0, "munmap");
    char *local = (char *)mmap(NULL, MIB, RW, MAP_SHARED | MAP_ANONYMOUS, -1, 0), *shared = p + MIB;
    CHECK(mremap(local, MIB, MIB, MREMAP_MAYMOVE | MREMAP_FIXED, shared) == shared, "mremap");
    CHECK(mmap(p + 2 * MIB, PAGE, PROT_NONE, ANONYMOUS | MAP_FIXED, -1, 0) == p + 2 * MIB, "a guard page");
    churn();
    fflush(stdout);
    int status;
    pid_t child = fork();
    if (child == 0) {
        verify(p, MIB, 3);
        shared[0] = 42;
        _exit(0);
    }
    CHECK(waitpid(child, &status, 0) == child && status == 0 && shared[0] == 42, "the child: %d", status);
    CHECK(madvise(p, 2 * MIB, MADV_DONTNEED) == 0 && p[9] == 0 && shared[0] == 42, "madvise");
}

/* The child would read zeros in place of its remote pages. */
static void refuses_a_fork_without_a_free_descriptor(void)
{
    char *p = malloc(SIZE);
    fill(p, SIZE, 4);
    struct rlimit before, none;
    getrlimit(RLIMIT_NOFILE, &before);
    none = before;
    none.rlim_cur = STDERR_FILENO + 1;
    setrlimit(RLIMIT_NOFILE, &none);
    CHECK(fork() == -1 && errno == ENOMEM, "fork");
    setrlimit(RLIMIT_NOFILE, &before);
    verify(p, SIZE, 4);
    free(p);
}

/* Memory that no load or store has touched yet. */
static void gives_its_memory_to_system_calls(void)
{
    char *p = malloc(SIZE), *read_back = malloc(SIZE);
    FILE *file = tmpfile();
    CHECK(file != NULL, "%s", strerror(errno));
    fill(p, SIZE, 6);
    CHECK(write(fileno(file), p, SIZE) == SIZE, "write: %s", strerror(errno));
    CHECK(pread(fileno(file), read_back, SIZE, 0) == SIZE, "pread: %s", strerror(errno));
    verify(read_back, SIZE, 6);
    fclose(file);
    free(p);
    free(read_back);
}

static void lets_the_program_use_the_library_too(void)
{
    char *ours = malloc(SIZE);
    fill(ours, SIZE, 1);
    begin();
    char *p = rum_alloc(SIZE);
    fill(p, SIZE, 2);
    CHECK_ERROR(rum_init(NULL), "AlreadyInitialized");
    verify(p, SIZE, 2);
    CHECK(rum_free(p) == 0, "rum_free");
    finish();
    CHECK_ERROR(rum_end(), "NotInitialized");
    verify(ours, SIZE, 1);
    free(ours);
}

static const struct test tests[] = {
    {"has_memory_from_the_first_to_the_last", has_memory_from_the_first_to_the_last},
    {"serves_threads", serves_threads},
    {"aligns_clears_and_measures", aligns_clears_and_measures},
    {"keeps_what_calls_on_mappings_promise", keeps_what_calls_on_mappings_promise},
    {"leaves_a_file_alone_that_was_mapped_over_remote_memory", leaves_a_file_alone_that_was_mapped_over_remote_memory},
    {"obeys_map_fixed", obeys_map_fixed},
    {"gives_children_a_copy", gives_children_a_copy},
    {"refuses_a_fork_without_a_free_descriptor", refuses_a_fork_without_a_free_descriptor},
    {"gives_its_memory_to_system_calls", gives_its_memory_to_system_calls},
    {"lets_the_program_use_the_library_too", lets_the_program_use_the_library_too},
};

int main(int argc, char **argv) { return RUN(tests); }
