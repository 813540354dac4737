/* What a program expects of its process, however it is linked. It runs with much less local memory than BYTES. */
#include "check.h"

#include <errno.h>
#include <pthread.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>

enum { MIB = 1 << 20, BYTES = 48 * MIB, THREADS = 40, WORKERS = 12, STRICT_SECCOMP = 1 };
enum { RW = PROT_READ | PROT_WRITE, ANONYMOUS = MAP_PRIVATE | MAP_ANONYMOUS };

static char *paged(char *memory)
{
    CHECK(memory != NULL && memory != MAP_FAILED, "no memory: %s", strerror(errno));
    fill(memory, BYTES, 1);
    CHECK(status_mib("VmHWM:") < BYTES / MIB, "the memory stayed local");
    return memory;
}

static void await_children(int count)
{
    for (int status = -1; count > 0; count--) CHECK(wait(&status) > 0 && status == 0, "a child failed: %#x", status);
    CHECK(waitpid(-1, NULL, __WALL | WNOHANG) == -1 && errno == ECHILD, "there is another child");
}

static void fork_reader(const char *memory)
{
    pid_t child = fork();
    CHECK(child >= 0, "fork: %s", strerror(errno));
    verify(memory, BYTES, 1);
    if (child == 0) _exit(0);
    await_children(1);
}

static void *allocate(void *done)
{
    free(memset(malloc(MIB), 1, MIB / 8));
    pthread_barrier_wait(done);
    return NULL;
}

/* Half of the threads are detached, and so free their own stacks. */
static void forks_and_has_threads(void)
{
    static pthread_barrier_t done;
    static char *memory;
    pthread_t threads[THREADS];
    memory = paged(malloc(BYTES));
    pthread_barrier_init(&done, NULL, THREADS);
    for (int i = 0; i < THREADS; i++) CHECK(pthread_create(&threads[i], NULL, allocate, &done) == 0, "thread");
    for (int i = 0; i < THREADS; i++)
        CHECK((i % 2 ? pthread_join(threads[i], NULL) : pthread_detach(threads[i])) == 0, "end");
    fork_reader(memory);
}

static void is_not_confined(void)
{
    char own[PAGE] = "", status[PAGE] = "";
    FILE *file = fopen("/proc/self/status", "r");
    CHECK(file != NULL && fread(status, 1, sizeof status - 1, file) > 0 && fclose(file) == 0, "status");
    CHECK(strstr(status, "TracerPid:\t0\n") && strstr(status, "SigBlk:\t0000000000000000"), "%s", status);
    CHECK(readlink("/proc/self/exe", own, sizeof own - 1) > 0 && strstr(own, "/standalone") != NULL, "%s", own);
    await_children(0);
    verify(paged(mmap(NULL, BYTES, RW, ANONYMOUS, -1, 0)), BYTES, 1);
}

static void starts_itself(void)
{
    static char too_long[MIB];
    char *words[] = {"standalone", "is_not_confined", NULL};
    sigset_t none = {0};
    CHECK(sigprocmask(SIG_SETMASK, &none, NULL) == 0, "sigprocmask");
    CHECK(execl("/proc/self/exe", memset(too_long, 'x', MIB - 1), NULL) == -1 && errno == E2BIG, "%s", strerror(errno));
    CHECK(posix_spawn(NULL, "/proc/self/exe", NULL, NULL, words, environ) == 0, "posix_spawn");
    await_children(1);
}

/* Afterwards it may only read, write and exit. */
static void confines_itself(void)
{
    static const char line[] = "ok confines_itself\n";
    CHECK(mmap(NULL, BYTES, RW, ANONYMOUS, -1, 0) != MAP_FAILED, "mmap");
    CHECK(prctl(PR_SET_SECCOMP, STRICT_SECCOMP) == 0 || errno == EINVAL, "%s", strerror(errno));
    syscall(SYS_exit, write(STDOUT_FILENO, line, sizeof line - 1) < 0);
}

static void exceeds_the_machine(void)
{
    struct sysinfo machine;
    CHECK(sysinfo(&machine) == 0, "sysinfo");
    size_t bytes = 2 * (machine.totalram + machine.totalswap) * machine.mem_unit;
    char *reserved = mmap(NULL, bytes, PROT_NONE, ANONYMOUS, -1, 0), *small = mmap(NULL, MIB, RW, ANONYMOUS, -1, 0);
    CHECK(mprotect(reserved, bytes, RW) == 0, "mprotect");
    char *blocks[] = {sbrk((intptr_t)bytes), malloc(bytes), mmap(NULL, bytes, RW, ANONYMOUS, -1, 0), reserved,
                      mremap(small, MIB, bytes, MREMAP_MAYMOVE)};
    for (size_t i = 0; i < sizeof blocks / sizeof *blocks; i++) {
        CHECK(blocks[i] != NULL && blocks[i] != MAP_FAILED, "block %zu was refused", i);
        blocks[i][bytes - 1] = 1;
    }
    fork_reader(paged(blocks[0] + bytes / 2));
    CHECK(mmap(NULL, (size_t)32 << 40, RW, ANONYMOUS, -1, 0) == MAP_FAILED, "more than a job can have was granted");
    free(blocks[1]);
}

/* All map their memory before any uses it, and none exits before all have used it. */
static void has_many_small_workers(void)
{
    const size_t bytes = (size_t)12 * MIB;
    pthread_barrierattr_t options;
    pthread_barrier_t *all = mmap(NULL, PAGE, RW, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    pthread_barrierattr_init(&options);
    pthread_barrierattr_setpshared(&options, PTHREAD_PROCESS_SHARED);
    pthread_barrier_init(all, &options, WORKERS);
    for (uint64_t i = 0; i < WORKERS; i++) {
        if (fork() != 0) continue;
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        char *memory = mmap(NULL, bytes, RW, ANONYMOUS, -1, 0);
        pthread_barrier_wait(all);
        fill(memory, bytes, i);
        pthread_barrier_wait(all);
        verify(memory, bytes, i);
        _exit(0);
    }
    await_children(WORKERS);
}

static const struct test tests[] = {
    {"forks_and_has_threads", forks_and_has_threads},
    {"is_not_confined", is_not_confined},
    {"starts_itself", starts_itself},
    {"confines_itself", confines_itself},
    {"exceeds_the_machine", exceeds_the_machine},
    {"has_many_small_workers", has_many_small_workers},
};

int main(int argc, char **argv) { return RUN(tests); }
