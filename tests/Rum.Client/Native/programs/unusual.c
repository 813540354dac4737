/* Unusual ways to get memory, to confine a process and to start a program. JobMessageTests.cs reads their stderr. */
#include "check.h"

#include <elf.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <sched.h>
#include <spawn.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "direct.h"

enum { MIB = 1 << 20, BYTES = 64 * MIB, RW = PROT_READ | PROT_WRITE, ANONYMOUS = MAP_PRIVATE | MAP_ANONYMOUS };

static char *mapped(int protection, int flags, int file)
{
    char *memory = mmap(NULL, BYTES, protection, flags, file, 0);
    CHECK(memory != MAP_FAILED, "mmap");
    return memory;
}

static char *paged(char *memory)
{
    fill(memory, BYTES, 1);
    verify(memory, BYTES, 1);
    CHECK(status_mib("VmHWM:") < BYTES / MIB, "the memory stayed local");
    return memory;
}

static char *heap(void) { return paged(mapped(RW, ANONYMOUS, -1)); }

static int child_reads(const char *memory)
{
    int status = -1;
    pid_t child = fork();
    if (child != 0) return child > 0 && waitpid(child, &status, 0) == child && status == 0;
    verify(memory, BYTES, 1);
    _exit(0);
}

static void maps_dev_zero(void) { paged(mapped(RW, MAP_PRIVATE, open("/dev/zero", O_RDWR))); }

static void advises_random_access(void)
{
    char *memory = mapped(PROT_NONE, ANONYMOUS, -1);
    CHECK(madvise(memory, BYTES, MADV_RANDOM) == 0 && posix_madvise(memory, BYTES, POSIX_MADV_RANDOM) == 0, "advice");
    CHECK(mprotect(memory, BYTES, RW) == 0, "mprotect");
    CHECK(munmap(paged(memory), PAGE) == 0 && madvise(memory, BYTES, MADV_RANDOM) == -1, "advice for a hole");
}

static void *do_nothing(void *unused) { return unused; }

static void has_a_large_stack(void)
{
    pthread_t thread;
    pthread_attr_t options;
    CHECK(pthread_attr_init(&options) == 0 && pthread_attr_setstacksize(&options, BYTES) == 0, "options");
    CHECK(pthread_create(&thread, &options, do_nothing, NULL) == 0 && pthread_join(thread, NULL) == 0, "thread");
}

static void locks_memory(void) { (void)mlock2(mapped(RW, ANONYMOUS, -1), BYTES, MLOCK_ONFAULT); }

static void locks_all_memory(void) { (void)mlockall(MCL_CURRENT | MCL_ONFAULT); }

static void asks_for_huge_pages(void) { (void)mmap(NULL, BYTES, RW, ANONYMOUS | MAP_HUGETLB, -1, 0); }

static void changes_a_private_file(void)
{
    FILE *file = tmpfile();
    CHECK(file != NULL && ftruncate(fileno(file), BYTES) == 0, "the file");
    fill(mapped(RW, MAP_PRIVATE, fileno(file)), BYTES, 1);
}

/* Waits for the pager's message, and passes it on. */
static void has_many_stacks(void)
{
    int errors[2];
    char line[512] = "";
    CHECK(pipe(errors) == 0 && dup2(errors[1], STDERR_FILENO) >= 0, "pipe");
    heap();
    for (int i = 0; i < 20; i++) fill(mmap(NULL, MIB, RW, ANONYMOUS | MAP_STACK, -1, 0), MIB, 1);
    FILE *messages = fdopen(errors[0], "r");
    while (strstr(line, "of stacks") == NULL) CHECK(fgets(line, sizeof line, messages) != NULL, "no message");
    puts(line);
}

static void becomes_a_daemon(void)
{
    char *memory = heap();
    (void)setsid();
    CHECK(close_range(3, ~0u, 0) == 0 && chdir("/") == 0 && clearenv() == 0, "detaching");
    CHECK(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && child_reads(memory), "the child");
}

static void changes_its_effective_user(void)
{
    CHECK(seteuid(65534) == 0, "seteuid");
    heap();
}

static void enters_namespaces(void)
{
    char *memory = heap();
    CHECK(unshare(CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWUTS | CLONE_NEWPID) == 0 && child_reads(memory), "the child");
}

static void changes_its_root(void)
{
    char *memory = heap();
    CHECK(chroot("/usr/include") == 0 && !child_reads(memory), "the child");
    verify(memory, BYTES, 1);
}

static void changes_its_root_first(void)
{
    CHECK(chroot("/usr/include") == 0, "chroot");
    mapped(RW, ANONYMOUS, -1);
}

static void leaves_the_network(void)
{
    char *memory = heap();
    CHECK(unshare(CLONE_NEWNET) == 0 && !child_reads(memory), "the child");
    verify(memory, BYTES, 1);
}

static void forbids_new_files(void)
{
    char *memory = heap();
    CHECK(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, 3}) == 0 && !child_reads(memory), "the child");
    verify(memory, BYTES, 1);
}

static void installs_a_filter(void)
{
    struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
    struct sock_fprog filter = {1, &allow};
    CHECK(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0, "prctl");
    CHECK(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0 && child_reads(heap()), "the child");
}

static void spawn(char *program, char *argument, char **environment)
{
    int status = -1;
    char *words[] = {program, argument, NULL};
    CHECK(posix_spawnp(NULL, program, NULL, NULL, words, environment) == 0 && wait(&status) > 0 && status == 0, "run");
}

static void starts_a_program(void) { spawn("true", NULL, environ); }

static void clears_the_environment(void) { spawn("true", NULL, (char *[]){NULL}); }

static void starts_a_static_program_under_a_filter(void)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_ptrace, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    /* Unseen, like one that the program has inherited. */
    CHECK(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0, "prctl");
    CHECK(DIRECTLY(prctl, PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0, "the filter");
    spawn("/sbin/ldconfig", "--version", environ);
}

/* Only the header of one, which the kernel refuses. */
static void starts_a_32_bit_program(void)
{
    Elf32_Ehdr header = {.e_ident = ELFMAG "\1"};
    CHECK(dup2(memfd_create("program", 0), 9) == 9 && write(9, &header, sizeof header) > 0, "the file");
    CHECK(execl("/proc/self/fd/9", "program", NULL) == -1, "exec");
}

static const struct test tests[] = {
    {"maps_dev_zero", maps_dev_zero},
    {"advises_random_access", advises_random_access},
    {"has_a_large_stack", has_a_large_stack},
    {"locks_memory", locks_memory},
    {"locks_all_memory", locks_all_memory},
    {"changes_a_private_file", changes_a_private_file},
    {"asks_for_huge_pages", asks_for_huge_pages},
    {"starts_a_32_bit_program", starts_a_32_bit_program},
    {"has_many_stacks", has_many_stacks},
    {"becomes_a_daemon", becomes_a_daemon},
    {"changes_its_effective_user", changes_its_effective_user},
    {"enters_namespaces", enters_namespaces},
    {"changes_its_root", changes_its_root},
    {"changes_its_root_first", changes_its_root_first},
    {"leaves_the_network", leaves_the_network},
    {"forbids_new_files", forbids_new_files},
    {"installs_a_filter", installs_a_filter},
    {"starts_a_program", starts_a_program},
    {"clears_the_environment", clears_the_environment},
    {"starts_a_static_program_under_a_filter", starts_a_static_program_under_a_filter},
};

int main(int argc, char **argv) { return RUN(tests); }
