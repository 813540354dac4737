/* Each way to copy a process that has remote pages. Its child must read the parent's data, or not run at all. */
#include "check.h"

#include <sched.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include "direct.h"

enum { BYTES = 24 << 20, RIGHT = 42, GUARD_INSTALL = 102, GUARD_REMOVE };

static char *memory;
static size_t discarded;
static _Alignas(16) char stack[1 << 16];

static void use_memory(void)
{
    memory = mmap(NULL, BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    fill(memory, BYTES, 1);
    CHECK(status_mib("RssAnon:") < BYTES >> 21, "the memory stayed local");
}

static int read_memory(void *unused)
{
    (void)unused;
    for (size_t at = 0; at < discarded; at += PAGE) CHECK(*(uint64_t *)(memory + at) == 0, "old data is back");
    verify(memory + discarded, BYTES - discarded, 1 + discarded / 8);
    return RIGHT;
}

static int status_of(long child)
{
    int status = 0;
    if (child == 0) _exit(read_memory(NULL));
    CHECK(child > 0 && waitpid((pid_t)child, &status, 0) == child, "no child: %s", strerror(errno));
    read_memory(NULL);
    return status;
}

static void is_followed(long child)
{
    int status = status_of(child);
    CHECK(WIFEXITED(status) && WEXITSTATUS(status) == RIGHT, "the child's status is %#x", status);
}

static void is_stopped(long child)
{
    int status = status_of(child);
    CHECK(WIFSIGNALED(status) && WTERMSIG(status) == SIGSEGV, "the child's status is %#x", status);
}

static void through_the_library(void)
{
    uint64_t arguments[8] = {[4] = SIGCHLD};
    use_memory();
    is_followed(fork());
    is_followed(clone(read_memory, stack + sizeof stack, SIGCHLD, NULL));
    is_followed(clone(read_memory, stack + sizeof stack, SIGCHLD | CLONE_FILES, NULL));
    is_followed(clone(read_memory, stack + sizeof stack, SIGCHLD | CLONE_VFORK, NULL));
    is_followed(syscall(SYS_fork));
    is_followed(syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0));
    long child = syscall(SYS_clone3, arguments, sizeof arguments);
    if (child >= 0 || errno != ENOSYS) is_followed(child);
}

static void survive(int signal)
{
    (void)signal;
    _exit(RIGHT);
}

static void by_inline_assembly(void)
{
    uint64_t arguments[8] = {[4] = SIGCHLD};
    CHECK(setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}) == 0 && signal(SIGSEGV, survive) != SIG_ERR, "preparing");
    use_memory();
    is_stopped(DIRECTLY(fork, 0));
    is_followed(fork());
    is_stopped(DIRECTLY(clone, SIGCHLD));
    long child = DIRECTLY(clone3, arguments, sizeof arguments);
    if (child >= 0 || errno != ENOSYS) is_stopped(child);
    if ((child = fork()) == 0) is_stopped(DIRECTLY(fork, 0));
    is_followed(child);
}

/* Before Linux 6.13 there are no guards. */
static void after_an_unreported_discard(void)
{
    use_memory();
    if (DIRECTLY(madvise, memory, BYTES / 4, GUARD_INSTALL) == 0) discarded = BYTES / 4;
    CHECK(DIRECTLY(madvise, memory, discarded, GUARD_REMOVE) == 0 || discarded == 0, "%s", strerror(errno));
    is_followed(fork());
}

static const struct test tests[] = {
    {"through_the_library", through_the_library},
    {"by_inline_assembly", by_inline_assembly},
    {"after_an_unreported_discard", after_an_unreported_discard},
};

int main(int argc, char **argv) { return RUN(tests); }
