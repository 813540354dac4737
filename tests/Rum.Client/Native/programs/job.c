/* Programs for rum run whose surroundings matter: JobTests.cs gives each its limits and reads its stderr. */
#include "check.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "direct.h"
#include "pager.h"

enum { MIB = 1 << 20, LARGE = 96 * MIB, RW = PROT_READ | PROT_WRITE, ANONYMOUS = MAP_PRIVATE | MAP_ANONYMOUS };

/* As tcmalloc does. It runs before the constructor of any library. */
static void map_early(void) { syscall(SYS_mmap, NULL, MIB, RW, ANONYMOUS, -1, 0); }

__attribute__((used, section(".preinit_array"))) static void (*const early)(void) = map_early;

static char *filled(size_t bytes, uint64_t seed)
{
    char *memory = mmap(NULL, bytes, RW, ANONYMOUS, -1, 0);
    fill(memory, bytes, seed);
    return memory;
}

static void uses_memory_of_every_kind(void)
{
    enum { PART = LARGE / 3, SMALL = 256 };
    static uint64_t array[PART / sizeof(uint64_t)];
    static char *blocks[PART / SMALL];
    char *reserved = mmap(NULL, (size_t)8 << 30, PROT_NONE, ANONYMOUS | MAP_NORESERVE, -1, 0);
    fill(array, PART, 1);
    for (size_t i = 0; i < PART / SMALL; i++) fill(blocks[i] = malloc(SMALL), SMALL, i);
    for (size_t i = 0; i < PART / MIB; i++) {
        CHECK(mprotect(reserved + (i << 28), MIB, RW) == 0, "mprotect");
        fill(reserved + (i << 28), MIB, i);
    }
    verify(array, PART, 1);
    for (size_t i = 0; i < PART / SMALL; i++) verify(blocks[i], SMALL, i);
    for (size_t i = 0; i < PART / MIB; i++) verify(reserved + (i << 28), MIB, i);
    printf("peak %ld MiB\n", status_mib("VmHWM:"));
}

/* Only the pager holds keys and counts packets, so a fork cannot repeat a key and a packet number. */
static void check_that_no_silo_is_connected(void)
{
    for (int file = 0; file < 64; file++) {
        struct sockaddr address = {0};
        socklen_t bytes = sizeof address;
        CHECK(getsockname(file, &address, &bytes) != 0 || address.sa_family == AF_UNIX, "descriptor %d", file);
    }
    char json[256];
    rum_stats_json(json, sizeof json);
    CHECK(strstr(json, "\"session\"") == NULL, "%s", json);
}

static void leaves_its_memory_to_a_child(void)
{
    int parent_alive[2];
    char byte, *memory = filled(LARGE, 1);
    CHECK(pipe(parent_alive) == 0, "pipe");
    if (fork() != 0) {
        fill(memory, LARGE, 2);
        verify(memory, LARGE, 2);
        _exit(0);
    }
    CHECK(close(parent_alive[1]) == 0 && read(parent_alive[0], &byte, 1) == 0, "the parent's exit");
    verify(memory, LARGE, 1);
    fill(memory, LARGE, 3);
    verify(memory, LARGE, 3);
    check_that_no_silo_is_connected();
}

static void *work_and_end(void *unused)
{
    verify(filled(LARGE / 4, 1), LARGE / 4, 1);
    if (getenv("LD_PRELOAD") == NULL) {
        begin();
        finish();
    }
    puts("the last thread ends");
    return unused;
}

static void ends_with_its_last_thread(void)
{
    pthread_t worker;
    CHECK(pthread_create(&worker, NULL, work_and_end, NULL) == 0, "pthread_create");
    pthread_exit(NULL);
}

static int return_seven(void *unused) { return unused == NULL ? 7 : 0; }

/* Neither this process nor its child calls exit_group. */
static void ends_only_its_thread(void)
{
    static _Alignas(16) char stack[1 << 16];
    int status = 0;
    verify(filled(LARGE / 16, 1), LARGE / 16, 1);
    CHECK(clone(return_seven, stack + sizeof stack, SIGCHLD, NULL) > 0 && wait(&status) > 0, "clone");
    DIRECTLY(exit, WEXITSTATUS(status) + 1);
}

/* An arena may skip the pages that are neither present nor swapped when it clears itself. */
static void reads_its_page_map(void)
{
    enum { BYTES = LARGE / 4 };
    static uint64_t entries[BYTES / PAGE];
    char *memory = filled(BYTES, 1);
    size_t swapped = 0, absent = 0;
    int map = open("/proc/self/pagemap", O_RDONLY);
    CHECK(pread(map, entries, sizeof entries, (off_t)((uintptr_t)memory / PAGE * sizeof *entries)) > 0, "pagemap");
    for (size_t i = 0; i < BYTES / PAGE; i++) {
        swapped += entries[i] >> 62 == 1;
        absent += entries[i] >> 62 == 0;
    }
    /* A batch may be on its way out. */
    CHECK(swapped > BYTES / PAGE / 2 && absent <= 256, "%zu pages are swapped, and %zu absent", swapped, absent);
}

static void changes_its_user(void)
{
    CHECK(setuid(65534) == 0, "setuid");
    verify(filled(LARGE / 4, 1), LARGE / 4, 1);
}

static void adopts_orphans_and_finds_no_child(void)
{
    CHECK(prctl(PR_SET_CHILD_SUBREAPER, 1) == 0, "prctl");
    verify(filled(LARGE / 4, 1), LARGE / 4, 1);
    CHECK(status_mib("VmHWM:") < 16 && wait(NULL) == -1, "wait");
}

static void fills_shared_memory(void)
{
    (void)filled(LARGE / 4, 1);
    memset(mmap(NULL, LARGE, RW, MAP_SHARED | MAP_ANONYMOUS, -1, 0), 1, LARGE);
}

static void fills_a_shared_buffer_beside_its_heap(void)
{
    char *memory = filled(2L * LARGE, 1);
    memset(mmap(NULL, LARGE / 2, RW, MAP_SHARED | MAP_ANONYMOUS, -1, 0), 1, LARGE / 2);
    verify(memory, 2L * LARGE, 1);
}

static void pause_for_the_test(void)
{
    CHECK(puts("paused") >= 0 && fflush(stdout) == 0 && getchar() == '\n', "no line on stdin");
}

static void grows_after_a_pause(void)
{
    pause_for_the_test();
    verify(filled(LARGE, 1), LARGE, 1);
}

static void pauses_with_its_memory(void)
{
    char *memory = filled(LARGE, 1);
    pause_for_the_test();
    verify(memory, LARGE, 1);
}

/* What stays is spread over all of the job's segments. */
static void frees_most_and_pauses(void)
{
    enum { BYTES = 2 * LARGE, KEPT = MIB / 16 };
    char *memory = mmap(NULL, BYTES, RW, ANONYMOUS, -1, 0);
    for (size_t at = 0; at < BYTES; at += MIB) fill(memory + at, MIB, at);
    for (size_t at = 0; at < BYTES; at += MIB) CHECK(munmap(memory + at + KEPT, MIB - KEPT) == 0, "munmap");
    pause_for_the_test();
    for (size_t at = 0; at < BYTES; at += MIB) verify(memory + at, KEPT, at);
}

static void reads_its_memory_twice(void)
{
    char *memory = filled(2L * LARGE, 1);
    for (int pass = 0; pass < 2; pass++) verify(memory, 2L * LARGE, 1);
}

/* Of every so many stripes, each reader reads one. */
static void fork_readers(int readers, size_t bytes, int stripes)
{
    const size_t stripe = 16L * MIB;
    char *memory = filled(bytes, 1);
    for (int i = 0; i < readers; i++) {
        if (fork() != 0) continue;
        for (size_t at = (size_t)(i % stripes) * stripe; at < bytes; at += (size_t)stripes * stripe)
            verify(memory + at, stripe, 1 + at / sizeof(uint64_t));
        _exit(0);
    }
    for (int i = 0, status = -1; i < readers; i++) CHECK(wait(&status) > 0 && status == 0, "a reader's status");
}

static void has_forked_readers(void) { fork_readers(4, LARGE, 1); }

static void reads_a_gibibyte(void) { verify(filled(1024L * MIB, 1), 1024L * MIB, 1); }

/* The page tables of the forks must fit. A quarter for each reader still adds up to five times the local memory. */
static void has_sixteen_readers_of_a_gibibyte(void) { fork_readers(16, 1024L * MIB, times(4, 1)); }

/* A shared mapping waits until the cache has shrunk to its new size. */
static void claim_room(void)
{
    CHECK(mmap(NULL, 2L * MIB, RW, MAP_SHARED | MAP_ANONYMOUS, -1, 0) != MAP_FAILED, "mmap");
}

static void forks_while_room_is_claimed(void)
{
    int status = -1;
    filled(2L * LARGE, 1);
    claim_room();
    long before = status_mib("RssAnon:");
    if (fork() == 0) {
        claim_room();
        CHECK(status_mib("RssAnon:") > before * 3 / 4, "%ld of %ld MiB are left", status_mib("RssAnon:"), before);
        _exit(0);
    }
    CHECK(wait(&status) > 0 && status == 0, "the child's status");
}

/* The children together need more than the reserve. The first one makes local what a fork touches. */
static void forks_after_a_pause(void)
{
    int parent_alive[2], status = -1;
    char byte, *memory = filled(2L * LARGE, 1);
    CHECK(pipe(parent_alive) == 0, "pipe");
    for (int child = 0; child < 16; child++) {
        if (fork() == 0) _exit(close(parent_alive[1]) != 0 || read(parent_alive[0], &byte, 1) != 0);
        if (child == 0) pause_for_the_test();
    }
    CHECK(close(parent_alive[1]) == 0, "close");
    while (wait(&status) > 0) CHECK(status == 0, "a child's status is %d", status);
    verify(memory, 2L * LARGE, 1);
}

static void share_after_a_pause(size_t heap_bytes)
{
    char *memory = filled(heap_bytes, 1);
    pause_for_the_test();
    memset(mmap(NULL, LARGE / 3, RW, MAP_SHARED | MAP_ANONYMOUS, -1, 0), 1, LARGE / 3);
    verify(memory, heap_bytes, 1);
}

static void shares_after_a_pause(void) { share_after_a_pause(2L * LARGE); }

static void shares_beside_a_heap_that_fits(void) { share_after_a_pause(LARGE / 3); }

static void moves_its_break(void)
{
    enum { STEP = 33 * PAGE, STEPS = 64 };
    filled(LARGE, 1);
    sbrk((intptr_t)(-(uintptr_t)sbrk(0) % PAGE));
    char *start = sbrk(0);
    for (int round = 0; round < 3; round++) {
        for (long i = 0; i < STEPS; i++) {
            char *part = sbrk(STEP);
            CHECK(part == start + i * STEP && part[0] == 0 && part[STEP - 1] == 0, "step %ld", i);
            fill(part, STEP, (uint64_t)i + 1);
        }
        CHECK((intptr_t)sbrk(1L << 60) == -1 && sbrk(0) == start + (long)STEPS * STEP, "a refusal moved the break");
        for (long i = 0; i < STEPS; i++) verify(start + i * STEP, STEP, (uint64_t)i + 1);
        CHECK(brk(start) == 0 && sbrk(0) == start, "shrinking");
    }
}

static void forks_after_changing_its_user(void)
{
    /* As after setuid, the process may no longer read its own page map. */
    CHECK(prctl(PR_SET_DUMPABLE, 0) == 0, "prctl");
    has_forked_readers();
}

static void loses_its_pager(void)
{
    char *memory = filled(LARGE / 4, 1);
    kill(own_pager(), SIGKILL);
    for (;;) verify(memory, LARGE / 4, 1);
}

/* systemd's usual filter kills a process for these calls. A child then joins the pager under it. */
static void run_filtered(void (*test)(void))
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_mincore, 1, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_pidfd_getfd, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    int status = -1;
    CHECK(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0, "prctl");
    CHECK(DIRECTLY(prctl, PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0, "the filter");
    if (fork() == 0) {
        test();
        _exit(0);
    }
    CHECK(wait(&status) > 0 && status == 0, "the child's status is %#x", status);
}

/* Its child may not open its own memory file, and has shared pages, which the kernel refuses to move at first. */
static void fork_undumpable(void)
{
    int status = -1;
    char *memory = filled(LARGE / 4, 1);
    CHECK(prctl(PR_SET_DUMPABLE, 0) == 0, "prctl");
    pid_t child = fork();
    verify(memory, LARGE / 4, 1);
    if (child != 0) CHECK(wait(&status) > 0 && status == 0, "the child's status is %#x", status);
}

static void outlive_the_pager(void)
{
    int errors[2];
    char said[200] = "";
    CHECK(pipe(errors) == 0 && dup2(errors[1], STDERR_FILENO) >= 0 && kill(own_pager(), SIGKILL) == 0, "kill");
    CHECK(read(errors[0], said, sizeof said - 1) > 0 && strstr(said, "falls back") != NULL, "%s", said);
}

static void forks_undumpable_under_a_filter(void) { run_filtered(fork_undumpable); }

static void outlives_its_pager_under_a_filter(void) { run_filtered(outlive_the_pager); }

static void loads_static_arrays(void) { CHECK(dlopen(getenv("ARRAYS"), RTLD_NOW) != NULL, "%s", dlerror()); }

static void loads_static_arrays_while_paging(void)
{
    filled(LARGE / 2, 1);
    loads_static_arrays();
}

static void leaves_most_memory_unused(void)
{
    char *cold = filled(LARGE, 1), *hot = filled(MIB, 2);
    while (status_mib("RssAnon:") > LARGE / MIB - 4) {
        verify(hot, MIB, 2);
        usleep(20000);
    }
    verify(cold, LARGE, 1);
}

/* New and fetched pages take turns in the physical pages of evicted ones. */
static void finds_zeros_in_new_memory(void)
{
    enum { STEP = 3 * MIB };
    char *memory = mmap(NULL, (size_t)3 * LARGE, RW, ANONYMOUS, -1, 0);
    for (size_t at = 0; at < (size_t)3 * LARGE; at += STEP) {
        CHECK(memory[at] == 0 && memcmp(memory + at, memory + at + 1, STEP - 1) == 0, "old data at %zu", at);
        fill(memory + at, STEP, at);
        if (at >= LARGE) verify(memory + at - LARGE, STEP, at - LARGE);
    }
}

static void run_other(const char *test)
{
    int status = -1;
    pid_t child = fork();
    if (child == 0) _exit(execl("/proc/self/exe", "job", test, NULL));
    CHECK(waitpid(child, &status, 0) == child && status == 0, "the status of %s", test);
}

static void goes_on_beside_a_stopped_process(void)
{
    int status = -1;
    pid_t stopped = fork();
    if (stopped == 0) {
        char *memory = filled(2L * LARGE, 1);
        verify(memory, 2L * LARGE, 1);
        CHECK(raise(SIGSTOP) == 0, "raise");
        verify(memory, 2L * LARGE, 1);
        _exit(0);
    }
    CHECK(waitpid(stopped, &status, WUNTRACED) == stopped && WIFSTOPPED(status), "the stop");
    run_other("grows_slowly");
    CHECK(kill(stopped, SIGCONT) == 0 && wait(&status) == stopped && status == 0, "the stopped process's status");
}

static void grows_slowly(void)
{
    char *blocks[24];
    for (size_t i = 0; i < 24; i++) blocks[i] = filled(MIB, i);
    pause_for_the_test();
    for (size_t i = 0; i < 24; i++) verify(blocks[i], MIB, i);
}

static void claims_room_before_it_is_paged(void)
{
    for (int i = 0; i < 2 * LARGE / MIB; i++) {
        filled(MIB, 1);
        if (i % 4 == 0) claim_room();
    }
    CHECK(status_mib("RssAnon:") > 64, "the cache has %ld MiB", status_mib("RssAnon:"));
}

static void *lock_and_unlock(void *mutex)
{
    CHECK(pthread_mutex_lock(mutex) == 0 && pthread_mutex_unlock(mutex) == 0, "the waiter's turn");
    return NULL;
}

static void do_nothing(int number) { (void)number; }

/* After each signal the kernel reads the mutex again, whose page has left by then. */
static void waits_for_a_mutex_with_priority_inheritance(void)
{
    char *other = filled(LARGE / 8, 0);
    pthread_mutex_t *mutex = (pthread_mutex_t *)filled(MIB, 0);
    pthread_mutexattr_t options;
    pthread_t waiter;
    pthread_mutexattr_init(&options);
    pthread_mutexattr_settype(&options, PTHREAD_MUTEX_ERRORCHECK);
    pthread_mutexattr_setprotocol(&options, PTHREAD_PRIO_INHERIT);
    CHECK(pthread_mutex_init(mutex, &options) == 0 && pthread_mutex_lock(mutex) == 0, "the first lock");
    CHECK(pthread_mutex_lock(mutex) == EDEADLK, "the mutex keeps its type");
    CHECK(signal(SIGUSR1, do_nothing) != SIG_ERR, "signal");
    CHECK(pthread_create(&waiter, NULL, lock_and_unlock, mutex) == 0, "pthread_create");
    for (int round = 0, signals = 0; signals < 2; round++) {
        unsigned char resident;
        fill(other, LARGE / 8, (uint64_t)round);
        CHECK(mincore(mutex, PAGE, &resident) == 0 && round < 500, "the mutex is not evicted");
        if (!(resident & 1) && pthread_kill(waiter, SIGUSR1) == 0) signals++;
    }
    CHECK(pthread_mutex_unlock(mutex) == 0 && pthread_join(waiter, NULL) == 0, "the hand-over");
}

static const struct test tests[] = {
    {"waits_for_a_mutex_with_priority_inheritance", waits_for_a_mutex_with_priority_inheritance},
    {"goes_on_beside_a_stopped_process", goes_on_beside_a_stopped_process},
    {"grows_slowly", grows_slowly},
    {"claims_room_before_it_is_paged", claims_room_before_it_is_paged},
    {"finds_zeros_in_new_memory", finds_zeros_in_new_memory},
    {"leaves_most_memory_unused", leaves_most_memory_unused},
    {"loads_static_arrays", loads_static_arrays},
    {"loads_static_arrays_while_paging", loads_static_arrays_while_paging},
    {"uses_memory_of_every_kind", uses_memory_of_every_kind},
    {"leaves_its_memory_to_a_child", leaves_its_memory_to_a_child},
    {"ends_with_its_last_thread", ends_with_its_last_thread},
    {"reads_its_page_map", reads_its_page_map},
    {"forks_undumpable_under_a_filter", forks_undumpable_under_a_filter},
    {"outlives_its_pager_under_a_filter", outlives_its_pager_under_a_filter},
    {"ends_only_its_thread", ends_only_its_thread},
    {"changes_its_user", changes_its_user},
    {"adopts_orphans_and_finds_no_child", adopts_orphans_and_finds_no_child},
    {"fills_shared_memory", fills_shared_memory},
    {"fills_a_shared_buffer_beside_its_heap", fills_a_shared_buffer_beside_its_heap},
    {"grows_after_a_pause", grows_after_a_pause},
    {"frees_most_and_pauses", frees_most_and_pauses},
    {"reads_its_memory_twice", reads_its_memory_twice},
    {"has_forked_readers", has_forked_readers},
    {"reads_a_gibibyte", reads_a_gibibyte},
    {"has_sixteen_readers_of_a_gibibyte", has_sixteen_readers_of_a_gibibyte},
    {"forks_after_a_pause", forks_after_a_pause},
    {"forks_while_room_is_claimed", forks_while_room_is_claimed},
    {"shares_after_a_pause", shares_after_a_pause},
    {"shares_beside_a_heap_that_fits", shares_beside_a_heap_that_fits},
    {"moves_its_break", moves_its_break},
    {"forks_after_changing_its_user", forks_after_changing_its_user},
    {"pauses_with_its_memory", pauses_with_its_memory},
    {"loses_its_pager", loses_its_pager},
};

int main(int argc, char **argv) { return RUN(tests); }
