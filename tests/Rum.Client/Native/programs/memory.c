/*
 * Remote memory as memory: more than the cache holds, from many threads, in system calls, across fork. Run with
 * RUM_CACHE=8M and a silo of 256M.
 */
#include "check.h"

#include <errno.h>
#include <pthread.h>
#include <setjmp.h>
#include <sys/mman.h>
#include <sys/socket.h>

static void outgrows_the_cache(void)
{
    begin();
    size_t bytes = (size_t)64 << 20;
    char *p = rum_alloc(bytes);
    CHECK(p != NULL, "rum_alloc");
    fill(p, bytes, 3);
    verify(p, bytes, 3);
    uint64_t *words = (uint64_t *)p;
    /* Each is a fault, and over UDP on a busy machine each waits for a core two or three times. */
    long long touches = times(4000, 20000);
    for (uint64_t i = 0; i < (uint64_t)touches; i++) {
        uint64_t at = mix(i) % (bytes / 8);
        CHECK(words[at] == mix(3 + at), "word %llu", (unsigned long long)at);
    }
    CHECK(stat_of("pager", "faults") > touches * 3 / 4, "only %lld faults", stat_of("pager", "faults"));
    CHECK(stat_of("pager", "resident_bytes") <= stat_of("pager", "cache_bytes"), "%lld resident",
          stat_of("pager", "resident_bytes"));
    CHECK(rum_free(p) == 0, "rum_free");
    const char *way = getenv("RUM_TRANSPORT");
    int udp = way != NULL && strcmp(way, "udp") == 0;
    CHECK(stat_of("network", udp ? "udp_bytes_sent" : "shm_bytes_sent") > (long long)bytes / 2,
          "what went out isn't counted");
    long long directly = stat_of("network", "pages_read_directly");
    CHECK(udp ? directly == 0 : directly > 0, "%lld pages out of the silo's memory", directly);
    CHECK(stat_of("network", udp ? "udp_bytes_received" : "shm_bytes_received") + directly * PAGE
              > (long long)bytes / 2,
          "what came in isn't counted");
    CHECK(stat_of("network", udp ? "shm_bytes_sent" : "udp_bytes_sent") == 0, "the wrong way");
    finish();
}

/*
 * A page that a thread waits for is decrypted, or read out of a silo's own memory, into the slot that it is mapped
 * from. Out of a ring, and out of UDP's receive buffer without keys, it is copied once.
 */
static void receives_pages_where_they_stay(void)
{
    /* While pages are noted each comes by itself, without neighbours, which are copied. */
    setenv("RUM_PAGE_TRACE", "/tmp/rum-trace", 1);
    begin();
    char trace[64];
    snprintf(trace, sizeof trace, "/tmp/rum-trace.%d", getpid());
    CHECK(unlink(trace) == 0, "%s", strerror(errno));
    enum { PAGES = 8192, STEP = 37 };
    char *p = rum_alloc((size_t)PAGES * PAGE);
    CHECK(p != NULL, "rum_alloc");
    fill(p, (size_t)PAGES * PAGE, 9);
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    long long fetched = stat_of("pager", "pages_fetched"), copied = stat_of("pager", "pages_copied");
    long long directly = stat_of("network", "pages_read_directly");
    for (size_t i = 0, page = 0; i < PAGES; i++, page = (page + STEP) % PAGES) {
        uint64_t first = page * PAGE / 8;
        CHECK(((uint64_t *)p)[first] == mix(9 + first), "page %zu", page);
    }
    fetched = stat_of("pager", "pages_fetched") - fetched;
    copied = stat_of("pager", "pages_copied") - copied;
    directly = stat_of("network", "pages_read_directly") - directly;
    const char *way = getenv("RUM_TRANSPORT");
    int udp = way != NULL && strcmp(way, "udp") == 0, lands = udp && getenv("RUM_KEY_FILE") != NULL;
    printf("%lld pages fetched, %lld of them copied\n", fetched, copied);
    CHECK(fetched > PAGES / 2, "%lld fetched", fetched);
    CHECK(udp ? directly == 0 : directly > fetched / 2, "%lld of %lld pages out of the silo's memory", directly,
          fetched);
    CHECK(copied == (lands ? 0 : fetched - directly), "%lld of %lld pages copied", copied, fetched);
    finish();
}

/* The original marked such a page never dirty, so that eviction dropped the write. */
static void keeps_a_write_after_a_read(void)
{
    begin();
    size_t bytes = 4 << 20;
    char *p = rum_alloc(bytes);
    fill(p, bytes, 5);
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    verify(p, bytes, 5);
    for (size_t at = 100; at < bytes; at += PAGE) p[at] = 77;
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    for (size_t at = 100; at < bytes; at += PAGE) CHECK(p[at] == 77, "the write at %zu was lost", at);
    finish();
}

static pthread_barrier_t start_line;
static unsigned char *shared_page;

static void *touch_together(void *argument)
{
    pthread_barrier_wait(&start_line);
    uintptr_t index = (uintptr_t)argument;
    CHECK(shared_page[1000] == 99, "thread %zu read %x", (size_t)index, shared_page[1000]);
    shared_page[index] = (unsigned char)(index + 1);
    return NULL;
}

static void serves_16_threads_on_one_page(void)
{
    begin();
    shared_page = rum_alloc(1 << 20);
    for (int round = 0; round < 20; round++) {
        memset(shared_page, 0, PAGE);
        shared_page[1000] = 99;
        CHECK(rum_flush_cache() == 0, "rum_flush_cache");
        pthread_t threads[16];
        pthread_barrier_init(&start_line, NULL, 16);
        for (uintptr_t i = 0; i < 16; i++) pthread_create(&threads[i], NULL, touch_together, (void *)i);
        for (int i = 0; i < 16; i++) pthread_join(threads[i], NULL);
        for (int i = 0; i < 16; i++) CHECK(shared_page[i] == i + 1, "the store of thread %d is gone", i);
    }
    finish();
}

static void passes_remote_pointers_to_system_calls(void)
{
    begin();
    size_t bytes = 60000;
    char *out = rum_alloc(bytes), *in = rum_alloc(bytes);
    fill(out, bytes, 9);
    memset(in, 0, bytes);
    int pipes[2], sockets[2];
    CHECK(pipe(pipes) == 0 && socketpair(AF_UNIX, SOCK_STREAM, 0, sockets) == 0, "%s", strerror(errno));

    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    CHECK(write(pipes[1], out, bytes) == (ssize_t)bytes, "write: %s", strerror(errno));
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    CHECK(read(pipes[0], in, bytes) == (ssize_t)bytes, "read: %s", strerror(errno));
    verify(in, bytes, 9);

    memset(in, 0, bytes);
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    CHECK(send(sockets[0], out, bytes, 0) == (ssize_t)bytes, "send: %s", strerror(errno));
    CHECK(recv(sockets[1], in, bytes, MSG_WAITALL) == (ssize_t)bytes, "recv: %s", strerror(errno));
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    verify(in, bytes, 9);
    finish();
}

static void survives_a_fork(void)
{
    begin();
    char *p = rum_alloc(1 << 20), *small = rum_alloc(64);
    fill(p, 1 << 20, 4);
    pid_t child = fork();
    CHECK(child >= 0, "fork");
    if (child == 0) {
        CHECK(rum_alloc(64) == NULL && rum_alloc(1 << 20) == NULL, "a child got memory");
        CHECK_ERROR(rum_last_error_code(), "NotInitialized");
        CHECK(strstr(rum_last_error(), "fork") != NULL, "%s", rum_last_error());
        CHECK(rum_free(small) != 0, "a child freed");
        CHECK(rum_init(NULL) != 0 && rum_end() != 0, "a child ended the parent's session");
        exit(0); /* with the parent's exit handlers */
    }
    int status;
    CHECK(waitpid(child, &status, 0) == child && WIFEXITED(status) && WEXITSTATUS(status) == 0,
          "the child ended with %x", status);
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    verify(p, 1 << 20, 4);
    fill(p, 1 << 20, 6);
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    verify(p, 1 << 20, 6);
    CHECK(rum_free(small) == 0 && rum_free(p) == 0, "rum_free");
    finish();
}

static void check_zeros(const char *memory, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++) CHECK(memory[i] == 0, "byte %zu is %x", i, memory[i]);
}

/*
 * An allocator on top of remote memory does that. The pager has them for resident, and looks at them when it flushes
 * and when it makes room.
 */
static void clears_pages_given_to_the_kernel(void)
{
    begin();
    size_t part = 1 << 20;
    char *p = rum_aligned_alloc(PAGE, 4 * part);
    fill(p, 4 * part, 3);
    CHECK(madvise(p + part, part, MADV_DONTNEED) == 0, "%s", strerror(errno));
    CHECK(rum_flush(p, 4 * part) == 0, "rum_flush");
    check_zeros(p + part, part);
    fill(p + part, part, 4);
    CHECK(madvise(p + part, part, MADV_DONTNEED) == 0, "%s", strerror(errno));
    char *more = rum_alloc(32 * part);
    fill(more, 32 * part, 5);
    check_zeros(p + part, part);
    verify(p, part, 3);
    verify(p + 2 * part, 2 * part, 3 + 2 * part / 8);
    finish();
}

/* The silo may acknowledge the last page at the moment when the pager is told to end. */
static void ends_with_writes_under_way(void)
{
    for (size_t round = 0, rounds = (size_t)times(20, 40); round < rounds; round++) {
        alarm(30);
        begin();
        size_t bytes = ((size_t)9 << 20) + round * 4 * PAGE;
        char *p = rum_alloc(bytes);
        CHECK(p != NULL, "rum_alloc");
        for (size_t i = 0; i < bytes; i += PAGE) p[i] = (char)(round + 1);
        CHECK(rum_end() == 0, "rum_end");
    }
    alarm(0);
}

/* The pages of RUM_FAULT=inline can't be brought by a system call: it says so, and locks what is there. */
static void lock(const char *p, size_t bytes) { CHECK(mlock(p, bytes) == 0 || errno == ENOMEM, "%s", strerror(errno)); }

/* For the kernel the memory is many areas then, with different rules. */
static void stays_whole_under_advice_locks_and_protection(void)
{
    begin();
    size_t bytes = (size_t)24 << 20, some = 16 * PAGE;
    char *p = rum_aligned_alloc(PAGE, bytes);
    CHECK(p != NULL, "rum_aligned_alloc");
    for (size_t i = 0; i < 600; i++)
        CHECK(madvise(p + (i * 10 + 3) * PAGE, 5 * PAGE, MADV_DODUMP) == 0, "%s", strerror(errno));
    fill(p, bytes, 3);
    lock(p + bytes / 2, some);
    CHECK(mprotect(p, some, PROT_READ) == 0, "%s", strerror(errno));
    verify(p, bytes, 3);
    verify(p, bytes, 3);
    CHECK(mprotect(p, some, PROT_READ | PROT_WRITE) == 0, "%s", strerror(errno));
    lock(p + bytes / 2, some);
    fill(p, bytes, 4);
    verify(p, bytes, 4);
    CHECK(rum_free(p) == 0, "rum_free");
    p = rum_calloc(1, bytes);
    check_zeros(p, bytes);
    finish();
}

static void protect(char *p, size_t bytes, int access)
{
    CHECK(mprotect(p, bytes, access) == 0, "%s", strerror(errno));
}

/* Pages that may not be written, or not even be read, leave the cache and come back as others do. */
static void keeps_what_is_protected(void)
{
    begin();
    enum { PARTS = 24, STEP = 1 << 20, SOME = 40 * PAGE };
    size_t bytes = (size_t)PARTS * STEP;
    char *p = rum_aligned_alloc(PAGE, bytes), *other = rum_aligned_alloc(PAGE, bytes);
    CHECK(p != NULL && other != NULL, "rum_aligned_alloc");
    for (int round = 0; round < 3; round++) {
        fill(p, bytes, (uint64_t)round);
        for (int i = 0; i < PARTS; i++) protect(p + i * STEP, SOME, i % 2 == 0 ? PROT_NONE : PROT_READ);
        if (round == 0) fill(other, bytes, 9);
        else CHECK((round == 1 ? rum_flush(p, bytes) : rum_flush_cache()) == 0, "round %d", round);
        for (int i = 0; i < PARTS; i++) protect(p + i * STEP, SOME, PROT_READ | PROT_WRITE);
        verify(p, bytes, (uint64_t)round);
        CHECK(stat_of("pager", "resident_bytes") <= stat_of("pager", "cache_bytes"), "%lld resident",
              stat_of("pager", "resident_bytes"));
    }
    finish();
}

enum { GUARDED = 64 };

static void *guard_and_store(void *argument)
{
    uint64_t *first = argument;
    for (uint64_t n = 1, last = (uint64_t)times(40000, 100000); n <= last; n++) {
        uint64_t *word = first + n % GUARDED * (PAGE / 8);
        protect((char *)word, PAGE, n % 3 == 0 ? PROT_NONE : PROT_READ);
        protect((char *)word, PAGE, PROT_READ | PROT_WRITE);
        CHECK(*word == (n > GUARDED ? n - GUARDED : 0), "store %llu is lost: %llu", (unsigned long long)(n - GUARDED),
              (unsigned long long)*word);
        *word = n;
    }
    return NULL;
}

/* As garbage collectors do that notice writes by protection. */
static void loses_no_store_beside_protection(void)
{
    begin();
    size_t bytes = (size_t)24 << 20;
    char *guarded = rum_aligned_alloc(PAGE, GUARDED * PAGE), *p = rum_aligned_alloc(PAGE, bytes);
    CHECK(guarded != NULL && p != NULL, "rum_aligned_alloc");
    memset(guarded, 0, GUARDED * PAGE);
    pthread_t thread;
    pthread_create(&thread, NULL, guard_and_store, guarded);
    for (int round = 0; round < 6; round++) fill(p, bytes, (uint64_t)round);
    pthread_join(thread, NULL);
    verify(p, bytes, 5);
    finish();
}

/* The allocator's order to clear a page that stays, because it is pinned, and may not be written. */
static void clears_what_is_pinned_and_protected(void)
{
    enum { SIZE = 1 << 20 };
    begin();
    char *p = rum_aligned_alloc(PAGE, SIZE);
    CHECK(p != NULL, "rum_aligned_alloc");
    fill(p, SIZE, 1);
    CHECK(rum_pin(p, PAGE) == 0, "rum_pin");
    protect(p, PAGE, PROT_READ);
    CHECK(rum_free(p) == 0, "rum_free");
    char *again = rum_calloc(1, SIZE);
    CHECK(again == p, "%p, not %p", (void *)again, (void *)p);
    protect(p, PAGE, PROT_READ | PROT_WRITE);
    for (size_t at = 0; at < SIZE; at++) CHECK(again[at] == 0, "byte %zu is %d", at, again[at]);
    CHECK(rum_unpin(p, PAGE) == 0, "rum_unpin");
    finish();
}

static volatile int flushed;

static void *guard_now_and_then(void *pages)
{
    for (unsigned n = 0; !flushed; n++) {
        char *page = (char *)pages + (GUARDED - 1 - n % 4) * PAGE;
        protect(page, PAGE, PROT_NONE);
        protect(page, PAGE, PROT_READ | PROT_WRITE);
        for (volatile int i = 0; i < 3000; i++) {}
    }
    return NULL;
}

/*
 * Each pager anew meets a program that protects memory for the first time, between its look at a page and the reading.
 */
static void may_protect_what_is_being_flushed(void)
{
    for (int session = 0; session < 40; session++) {
        begin();
        char *p = rum_aligned_alloc(PAGE, GUARDED * PAGE);
        CHECK(p != NULL, "rum_aligned_alloc");
        fill(p, GUARDED * PAGE, 1);
        flushed = 0;
        pthread_t thread;
        pthread_create(&thread, NULL, guard_now_and_then, p);
        for (int i = times(60, 300); i > 0; i--) CHECK(rum_flush(p, GUARDED * PAGE) == 0, "rum_flush");
        flushed = 1;
        pthread_join(thread, NULL);
        verify(p, GUARDED * PAGE, 1);
        finish();
    }
}

/* Memory that this process holds, with what it shares. */
static size_t resident(void)
{
    size_t all, here;
    FILE *file = fopen("/proc/self/statm", "r");
    CHECK(file != NULL && fscanf(file, "%zu %zu", &all, &here) == 2, "/proc/self/statm");
    fclose(file);
    return here * PAGE;
}

/* As databases and virtual machines do. A process that may not is refused at once. */
static void lock_all(int flags)
{
    enum { MOST = 256 << 20 };
    size_t before = resident();
    double start = now_s();
    alarm(60);
    CHECK(mlockall(flags) == 0 || errno == ENOMEM || errno == EPERM, "%s", strerror(errno));
    alarm(0);
    printf("mlockall(%d): %.3f s, %zu MiB more\n", flags, now_s() - start, (resident() - before) >> 20);
    CHECK(resident() < before + MOST, "%zu MiB were filled", (resident() - before) >> 20);
}

static void use_and_check(char *p, size_t bytes)
{
    verify(p, bytes, 3);
    fill(p, bytes, 4);
    char *more = rum_aligned_alloc(PAGE, bytes), *apart = rum_alloc_segment(bytes, NULL, NULL, 0);
    CHECK(more != NULL && apart != NULL, "nothing can be allocated any more");
    fill(more, bytes, 5);
    fill(apart, bytes, 6);
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    verify(p, bytes, 4);
    verify(more, bytes, 5);
    verify(apart, bytes, 6);
    CHECK(rum_free(more) == 0 && rum_free(apart) == 0, "rum_free");
    CHECK(stat_of("pager", "resident_bytes") <= stat_of("pager", "cache_bytes"), "%lld resident",
          stat_of("pager", "resident_bytes"));
    fill(p, bytes, 3);
}

static void goes_on_when_all_memory_is_locked(void)
{
    begin();
    /* Three times that is in use, more than the cache holds. */
    size_t bytes = (size_t)6 << 20;
    char *p = rum_aligned_alloc(PAGE, bytes);
    CHECK(p != NULL, "rum_aligned_alloc");
    fill(p, bytes, 3);
    const int flags[] = {MCL_CURRENT, MCL_CURRENT, MCL_CURRENT | MCL_ONFAULT, MCL_FUTURE, MCL_CURRENT | MCL_FUTURE};
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        lock_all(flags[i]);
        use_and_check(p, bytes);
    }
    CHECK(munlockall() == 0, "%s", strerror(errno));
    use_and_check(p, bytes);
    finish();
}

static void begins_when_all_memory_is_locked(void)
{
    lock_all(MCL_CURRENT | MCL_FUTURE);
    size_t before = resident(), bytes = (size_t)24 << 20;
    alarm(60);
    begin();
    alarm(0);
    CHECK(resident() < before + ((size_t)256 << 20), "rum_init filled %zu MiB", (resident() - before) >> 20);
    char *p = rum_aligned_alloc(PAGE, bytes);
    CHECK(p != NULL, "rum_aligned_alloc");
    fill(p, bytes, 3);
    use_and_check(p, bytes);
    finish();
}

/* More than the cache holds: all of it comes once, and goes again. */
static void goes_on_when_remote_memory_is_locked(void)
{
    begin();
    size_t bytes = (size_t)24 << 20;
    char *p = rum_aligned_alloc(PAGE, bytes);
    CHECK(p != NULL, "rum_aligned_alloc");
    fill(p, bytes, 3);
    alarm(60);
    lock(p, bytes);
    CHECK(mlock2(p, bytes, MLOCK_ONFAULT) == 0, "%s", strerror(errno));
    alarm(0);
    use_and_check(p, bytes);
    finish();
}

/* Each page with other rights than its neighbours: there may be vm.max_map_count areas. Returns how far it came. */
static size_t use_up_areas(char *pages, size_t count)
{
    for (size_t i = 1; i < count; i += 2)
        if (mprotect(pages + i * PAGE, PAGE, PROT_READ) != 0) return i;
    return count;
}

/*
 * A program that has nearly all areas that the kernel allows is refused or served, whichever of RUM's own is the one
 * too many.
 */
static void refuses_when_there_are_no_areas_left(void)
{
    enum { COUNT = 140000, SIZE = 1 << 20, LEFT = 24 };
    begin();
    char *pages = mmap(NULL, (size_t)COUNT * PAGE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    CHECK(pages != MAP_FAILED, "%s", strerror(errno));
    size_t last = use_up_areas(pages, COUNT);
    if (last < COUNT) {
        int served = 0;
        for (int left = 0; left < LEFT; left++) {
            char *p = rum_alloc_segment(SIZE, NULL, NULL, 0);
            if (p != NULL) {
                served++;
                fill(p, SIZE, 1);
                verify(p, SIZE, 1);
                CHECK(rum_free(p) == 0, "rum_free");
            }
            CHECK(munmap(pages + (last - 1 - left) * PAGE, PAGE) == 0, "%s", strerror(errno));
        }
        printf("%d of %d served\n", served, LEFT);
        CHECK(served > 0 && served < LEFT, "%d served", served);
    }
    CHECK(munmap(pages, (size_t)COUNT * PAGE) == 0, "%s", strerror(errno));
    finish();
}

static void touches_nothing_to_allocate(void)
{
    begin();
    enum { OBJECTS = 100000, PAIRS = 1000000 };
    static char *objects[OBJECTS];
    for (int i = 0; i < OBJECTS; i++) {
        objects[i] = rum_alloc(64);
        CHECK(objects[i] != NULL, "object %d", i);
        objects[i][0] = 1;
    }
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    long long before = stat_of("pager", "faults");
    for (int i = 0; i < PAIRS; i++) {
        int at = (int)(mix((uint64_t)i) % OBJECTS);
        CHECK(rum_free(objects[at]) == 0, "rum_free");
        objects[at] = rum_alloc(64);
    }
    CHECK(stat_of("pager", "faults") == before, "%lld faults", stat_of("pager", "faults") - before);
    finish();
}

static void packs_small_objects(void)
{
    begin();
    enum { OBJECTS = 1000000 };
    for (int i = 0; i < OBJECTS; i++) {
        char *p = rum_alloc(64);
        CHECK(p != NULL, "object %d", i);
        p[0] = 1;
    }
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    long long pages = stat_of("network", "pages_written");
    printf("1M objects of 64 bytes: %lld remote bytes, %.3f times theirs\n", pages * PAGE,
           (double)(pages * PAGE) / (OBJECTS * 64.0));
    CHECK(pages * PAGE >= OBJECTS * 64LL && pages * PAGE <= OBJECTS * 64LL * 6 / 5, "%lld pages", pages);
    finish();
}

static void runs_out_and_recovers(void)
{
    begin();
    enum { PIECE = 8 << 20, PIECES = 64 };
    char *pieces[PIECES];
    int count = 0;
    while (count < PIECES && (pieces[count] = rum_alloc(PIECE)) != NULL) {
        fill(pieces[count], PAGE * 4, (uint64_t)count);
        count++;
    }
    CHECK(count > 2 && count < PIECES, "%d pieces fit", count);
    CHECK_ERROR(rum_last_error_code(), "OutOfMemory");
    CHECK(strstr(rum_last_error(), "free") != NULL, "it doesn't say what is free where: %s", rum_last_error());
    for (int i = 0; i < count; i++) verify(pieces[i], PAGE * 4, (uint64_t)i);
    CHECK(rum_free(pieces[--count]) == 0, "rum_free");
    CHECK((pieces[count] = rum_alloc(PIECE)) != NULL, "freeing made no room");
    count++;
    for (int i = 0; i < count; i++) CHECK(rum_free(pieces[i]) == 0, "rum_free");
    char *again = rum_alloc((size_t)PIECE * (size_t)(count - 1));
    CHECK(again != NULL, "all of it in one piece");
    fill(again, PAGE * 4, 1);
    verify(again, PAGE * 4, 1);
    finish();
}

static void *allocate_and_end(void *argument)
{
    (void)argument;
    for (int i = 0; i < 1000; i++) CHECK(rum_free(rum_alloc((size_t)(i % 2000 + 1))) == 0, "rum_free");
    return NULL;
}

static void serves_threads_that_come_and_go(void)
{
    begin();
    for (int i = 0; i < 200; i++) {
        pthread_t threads[4];
        for (int t = 0; t < 4; t++) pthread_create(&threads[t], NULL, allocate_and_end, NULL);
        for (int t = 0; t < 4; t++) pthread_join(threads[t], NULL);
    }
    CHECK(stat_of("heap", "live_objects") == 0, "%lld live", stat_of("heap", "live_objects"));
    CHECK(stat_of("heap", "local_bytes") < 8 << 20, "the caches of ended threads pile up: %lld",
          stat_of("heap", "local_bytes"));
    finish();
}

static pthread_key_t last_words;

static void free_at_exit(void *pointer) { CHECK(rum_free(pointer) == 0, "rum_free in a thread's destructor"); }

static void *leave_it_to_the_destructor(void *argument)
{
    (void)argument;
    for (int i = 0; i < 100; i++) CHECK(rum_free(rum_alloc(64)) == 0, "rum_free");
    void *p = rum_alloc(64);
    CHECK(p != NULL && pthread_setspecific(last_words, p) == 0, "pthread_setspecific");
    return NULL;
}

/*
 * A destructor runs when the thread's cache may be gone already: the call must make another, and that one must not stay
 * behind.
 */
static void frees_in_thread_destructors(void)
{
    begin();
    /*
     * One key before the library's first call of a thread, so that its destructor runs in any order with the library's
     * own.
     */
    CHECK(pthread_key_create(&last_words, free_at_exit) == 0, "pthread_key_create");
    for (int i = 0; i < 300; i++) {
        pthread_t thread;
        pthread_create(&thread, NULL, leave_it_to_the_destructor, NULL);
        pthread_join(thread, NULL);
    }
    CHECK(stat_of("heap", "live_objects") == 0, "%lld live", stat_of("heap", "live_objects"));
    CHECK(stat_of("heap", "local_bytes") < 8 << 20, "the caches of ended threads pile up: %lld",
          stat_of("heap", "local_bytes"));
    finish();
}

static const struct test tests[] = {
    {"outgrows_the_cache", outgrows_the_cache},
    {"keeps_a_write_after_a_read", keeps_a_write_after_a_read},
    {"receives_pages_where_they_stay", receives_pages_where_they_stay},
    {"serves_16_threads_on_one_page", serves_16_threads_on_one_page},
    {"passes_remote_pointers_to_system_calls", passes_remote_pointers_to_system_calls},
    {"survives_a_fork", survives_a_fork},
    {"touches_nothing_to_allocate", touches_nothing_to_allocate},
    {"packs_small_objects", packs_small_objects},
    {"runs_out_and_recovers", runs_out_and_recovers},
    {"serves_threads_that_come_and_go", serves_threads_that_come_and_go},
    {"frees_in_thread_destructors", frees_in_thread_destructors},
    {"clears_pages_given_to_the_kernel", clears_pages_given_to_the_kernel},
    {"stays_whole_under_advice_locks_and_protection", stays_whole_under_advice_locks_and_protection},
    {"ends_with_writes_under_way", ends_with_writes_under_way},
    {"keeps_what_is_protected", keeps_what_is_protected},
    {"loses_no_store_beside_protection", loses_no_store_beside_protection},
    {"refuses_when_there_are_no_areas_left", refuses_when_there_are_no_areas_left},
    {"clears_what_is_pinned_and_protected", clears_what_is_pinned_and_protected},
    {"may_protect_what_is_being_flushed", may_protect_what_is_being_flushed},
    {"goes_on_when_all_memory_is_locked", goes_on_when_all_memory_is_locked},
    {"begins_when_all_memory_is_locked", begins_when_all_memory_is_locked},
    {"goes_on_when_remote_memory_is_locked", goes_on_when_remote_memory_is_locked},
};

int main(int argc, char **argv) { return RUN(tests); }
