/* Threads scan their memory, and change its mappings just ahead of themselves, where pages are being installed. */
#include "check.h"

#include <pthread.h>
#include <sys/mman.h>

enum { THREADS = 3, PAGES = 8192, WORDS = 512, PASSES = 12, CHANGE_EVERY = 700, CHANGE_PAGES = 200 };
enum { RW = PROT_READ | PROT_WRITE, ANONYMOUS = MAP_PRIVATE | MAP_ANONYMOUS };

struct region {
    uint64_t (*pages)[WORDS], expected[PAGES];
    unsigned seed;
};

static size_t below(struct region *region, size_t end) { return (size_t)rand_r(&region->seed) % end; }

static void check_pages(const struct region *region, size_t first, size_t count)
{
    for (size_t page = first; page < first + count; page++)
        for (size_t word = 0; word < WORDS; word += WORDS - 1)
            CHECK(region->pages[page][word] == region->expected[page], "page %zu has %lx instead of %lx", page,
                  region->pages[page][word], region->expected[page]);
}

static void check_in_child(const struct region *region, size_t first, size_t count)
{
    int status = 0;
    pid_t child = fork();
    if (child == 0) {
        check_pages(region, first, count);
        _exit(0);
    }
    CHECK(waitpid(child, &status, 0) == child && status == 0, "the child ended with %d", status);
}

static void change(struct region *region, size_t first, size_t count)
{
    void *start = region->pages[first];
    size_t bytes = count * sizeof *region->pages, kind = below(region, 20);
    if (kind == 0) check_in_child(region, first, count);
    else if (kind < 8) {
        CHECK(mprotect(start, bytes, PROT_READ) == 0, "mprotect");
        check_pages(region, first, count);
        CHECK(mprotect(start, bytes, RW) == 0, "mprotect");
    } else {
        if (kind < 14) CHECK(madvise(start, bytes, MADV_DONTNEED) == 0, "madvise");
        else CHECK(mmap(start, bytes, RW, ANONYMOUS | MAP_FIXED, -1, 0) == start, "mmap");
        memset(&region->expected[first], 0, count * sizeof *region->expected);
    }
}

static void *scan(void *argument)
{
    struct region *region = argument;
    for (size_t step = 0; step < (size_t)PASSES * PAGES; step++) {
        size_t page = step % PAGES, first = page + below(region, CHANGE_PAGES), count = 1 + below(region, CHANGE_PAGES);
        if (below(region, CHANGE_EVERY) == 0 && first + count <= PAGES) change(region, first, count);
        check_pages(region, page, 1);
        if (step / PAGES % 2 == 0)
            region->pages[page][0] = region->pages[page][WORDS - 1] = region->expected[page] = region->seed;
    }
    return NULL;
}

int main(void)
{
    static struct region regions[THREADS];
    pthread_t threads[THREADS];
    for (unsigned i = 0; i < THREADS; i++) {
        regions[i].pages = mmap(NULL, PAGES * sizeof *regions[i].pages, RW, ANONYMOUS, -1, 0);
        regions[i].seed = i + 1;
        CHECK(pthread_create(&threads[i], NULL, scan, &regions[i]) == 0, "pthread_create");
    }
    for (unsigned i = 0; i < THREADS; i++) pthread_join(threads[i], NULL);
    return 0;
}
