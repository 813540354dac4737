/*
 * A program with an allocator of its own, as jemalloc is one where it is linked in: it maps memory while it holds its
 * lock, so nobody may allocate in between. Run by rum run --mmap.
 */
#include "check.h"

#include <errno.h>
#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/mman.h>

enum { CHUNK = 1 << 20, HEAD = 16, THREADS = 8, BLOCKS = 200 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static __thread int held __attribute__((tls_model("initial-exec")));
static char *chunk;
static size_t room;

static void *take(size_t alignment, size_t size)
{
    static const char words[] = "FAILED: the allocator is asked by whom it asks for memory\n";
    size_t whole = HEAD + alignment + ((size + HEAD - 1) & -(size_t)HEAD);
    if (held && write(STDOUT_FILENO, words, sizeof words - 1) > 0) _exit(1);
    if (whole < size) return NULL;
    pthread_mutex_lock(&lock);
    held = 1;
    if (room < whole) {
        room = whole > CHUNK ? whole : CHUNK;
        chunk = mmap(NULL, room, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        if (chunk == MAP_FAILED) _exit(2);
    }
    char *block = (char *)(((uintptr_t)chunk + HEAD + alignment - 1) & -alignment);
    chunk += whole;
    room -= whole;
    ((size_t *)block)[-1] = size;
    held = 0;
    pthread_mutex_unlock(&lock);
    return block;
}

void *malloc(size_t size) { return take(HEAD, size); }

void free(void *block) { (void)block; }

size_t malloc_usable_size(void *block) { return block == NULL ? 0 : ((size_t *)block)[-1]; }

void *calloc(size_t count, size_t size)
{
    return size > 0 && count > SIZE_MAX / size ? NULL : take(HEAD, count * size);
}

void *realloc(void *block, size_t size)
{
    size_t before = malloc_usable_size(block);
    void *moved = take(HEAD, size);
    return block == NULL || moved == NULL ? moved : memcpy(moved, block, before < size ? before : size);
}

int posix_memalign(void **block, size_t alignment, size_t size)
{
    return (*block = take(alignment < HEAD ? HEAD : alignment, size)) == NULL ? ENOMEM : 0;
}

void *aligned_alloc(size_t alignment, size_t size) { return take(alignment < HEAD ? HEAD : alignment, size); }

void *memalign(size_t alignment, size_t size) { return aligned_alloc(alignment, size); }

static void *allocate(void *seed)
{
    unsigned char *blocks[BLOCKS];
    for (size_t i = 0; i < BLOCKS; i++) fill(blocks[i] = malloc(50 * i), 50 * i, (uintptr_t)seed + i);
    for (size_t i = 0; i < BLOCKS; i++) verify(blocks[i], 50 * i, (uintptr_t)seed + i);
    return NULL;
}

static void maps_memory_under_its_lock(void)
{
    pthread_t threads[THREADS];
    for (uintptr_t i = 0; i < THREADS; i++)
        CHECK(pthread_create(&threads[i], NULL, allocate, (void *)(i * BLOCKS)) == 0, "thread");
    for (int i = 0; i < THREADS; i++) pthread_join(threads[i], NULL);
}

static const struct test tests[] = {{"maps_memory_under_its_lock", maps_memory_under_its_lock}};

int main(int argc, char **argv) { return RUN(tests); }
