/* Threads that change their mappings by direct system calls, as fast as they can, while their pages are evicted. */
#include "check.h"

#include <pthread.h>
#include <sched.h>
#include <sys/mman.h>

#include "direct.h"

enum { THREADS = 8, SLOTS = 16, BYTES = 64 << 10 };
enum { RW = PROT_READ | PROT_WRITE, ANONYMOUS = MAP_PRIVATE | MAP_ANONYMOUS };

struct slot {
    char *start;
    size_t bytes;
    uint64_t seed;
};

static void (*change)(struct slot *slot, struct slot *other);

static char *mapped(char *at, size_t bytes)
{
    char *start = mmap(at, bytes, RW, ANONYMOUS | (at == NULL ? 0 : MAP_FIXED), -1, 0);
    CHECK(start != MAP_FAILED, "mmap");
    return start;
}

static void refill(struct slot *slot)
{
    for (size_t at = 0; at < slot->bytes; at += PAGE) CHECK(*(uint64_t *)(slot->start + at) == 0, "old data is back");
    fill(slot->start, slot->bytes, slot->seed = mix(slot->seed));
}

static void discard(struct slot *slot, struct slot *other)
{
    (void)other;
    CHECK(DIRECTLY(madvise, slot->start, slot->bytes, MADV_DONTNEED) == 0, "madvise");
    refill(slot);
}

/* The other slot is mapped through the C library, so that enough memory is paged at once. */
static void replace(struct slot *slot, struct slot *other)
{
    CHECK(DIRECTLY(mmap, slot->start, slot->bytes, RW, ANONYMOUS | MAP_FIXED, -1, 0) != -1, "mmap");
    refill(slot);
    mapped(other->start, other->bytes);
    refill(other);
}

static void move_onto(struct slot *slot, struct slot *other)
{
    const int flags = MREMAP_MAYMOVE | MREMAP_FIXED | MREMAP_DONTUNMAP;
    CHECK(DIRECTLY(mremap, other->start, BYTES, BYTES, flags, slot->start) != -1, "mremap");
    slot->seed = other->seed;
    refill(other);
}

/* The kernel gives one thread the addresses that another has just left. */
static void resize(struct slot *slot, struct slot *other)
{
    size_t bytes = slot->bytes > BYTES ? BYTES / 2 : slot->bytes + BYTES / 4;
    slot->start = (char *)DIRECTLY(mremap, slot->start, slot->bytes, bytes, MREMAP_MAYMOVE);
    CHECK(slot->start != MAP_FAILED, "mremap");
    if (bytes > slot->bytes) fill(slot->start + slot->bytes, bytes - slot->bytes, slot->seed + slot->bytes / 8);
    slot->bytes = bytes;
    verify(other->start, other->bytes, other->seed);
}

static void *work(void *number)
{
    struct slot slots[SLOTS];
    uint64_t random = (uintptr_t)number + 1;
    for (int i = 0; i < SLOTS; i++) {
        slots[i] = (struct slot){mapped(NULL, BYTES), BYTES, random = mix(random)};
        refill(&slots[i]);
    }
    for (int round = times(500, 10000); round > 0; round--) {
        size_t i = (random = mix(random)) % SLOTS, other = (i + 1 + (random >> 8) % (SLOTS - 1)) % SLOTS;
        if (round % 4 == 0) verify(slots[i].start, slots[i].bytes, slots[i].seed);
        change(&slots[i], &slots[other]);
    }
    for (int i = 0; i < SLOTS; i++) verify(slots[i].start, slots[i].bytes, slots[i].seed);
    return NULL;
}

static void race(void (*chosen)(struct slot *, struct slot *))
{
    pthread_t threads[THREADS];
    change = chosen;
    for (uintptr_t i = 0; i < THREADS; i++) CHECK(pthread_create(&threads[i], NULL, work, (void *)i) == 0, "thread");
    for (int i = 0; i < THREADS; i++) CHECK(pthread_join(threads[i], NULL) == 0, "join");
}

static void discards(void) { race(discard); }

static void replaces(void) { race(replace); }

static void moves_onto_others(void) { race(move_onto); }

static void resizes(void) { race(resize); }

enum { SHARED_BYTES = 1 << 20, OTHER_BYTES = 6 << 20 };

static char *places[2];
static uint64_t delay = 1;
static _Atomic int is_done;

/* It touches no page, so it also runs while the other thread waits for one. Returns where the pages are in the end. */
static void *move_back_and_forth(void *unused)
{
    (void)unused;
    const int flags = MREMAP_MAYMOVE | MREMAP_FIXED | MREMAP_DONTUNMAP;
    int at = 0;
    for (; !is_done; at = !at) {
        for (uint64_t turns = (delay = mix(delay)) % 40000; turns > 0 && !is_done; turns--) sched_yield();
        CHECK(DIRECTLY(mremap, places[at], SHARED_BYTES, SHARED_BYTES, flags, places[!at]) != -1, "mremap");
    }
    return places[at];
}

/* Before a page that a fork has shared can leave, it must become the process's own. */
static void moves_what_a_fork_has_shared(void)
{
    char *other = mapped(NULL, OTHER_BYTES);
    for (int round = times(20, 500); round > 0; round--) {
        pthread_t thread;
        void *moved = NULL;
        for (int i = 0; i < 2; i++) places[i] = mapped(places[i], SHARED_BYTES);
        fill(places[0], SHARED_BYTES, round);
        pid_t child = fork();
        if (child == 0) _exit(pause());
        CHECK(child > 0, "fork");
        is_done = 0;
        CHECK(pthread_create(&thread, NULL, move_back_and_forth, NULL) == 0, "thread");
        fill(other, OTHER_BYTES, round);
        is_done = 1;
        CHECK(pthread_join(thread, &moved) == 0, "join");
        CHECK(kill(child, SIGKILL) == 0 && waitpid(child, NULL, 0) == child, "the child");
        verify(moved, SHARED_BYTES, round);
    }
}

static const struct test tests[] = {
    {"discards", discards},
    {"replaces", replaces},
    {"moves_onto_others", moves_onto_others},
    {"resizes", resizes},
    {"moves_what_a_fork_has_shared", moves_what_a_fork_has_shared},
};

int main(int argc, char **argv) { return RUN(tests); }
