/* A pager that shares the CPU of a thread that faults. Run as root on two CPUs or more, with RUM_CACHE=8M. */
#include "check.h"

#include <dirent.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

enum { SIZE = 24 << 20, PATIENCE_S = 120, FREE_ROUNDS = 300 };

static unsigned char *memory;
static cpu_set_t all_cpus;
static atomic_int idle_pager;

static void fill_memory(void)
{
    CHECK(sched_getaffinity(0, sizeof all_cpus, &all_cpus) == 0, "%s", strerror(errno));
    begin();
    memory = memset(rum_alloc(SIZE), 7, SIZE);
}

/* Most touches are faults, and none is a neighbour of the one before. */
static void touch_some(void)
{
    static uint64_t turn;
    for (int i = 0; i < 64; i++) {
        size_t at = mix(++turn) % (SIZE / PAGE) * PAGE;
        CHECK(memory[at] == 7, "%d at %zu", memory[at], at);
    }
}

/* As the kernel moves a thread by itself where a CPU is idle; on a busy machine none is. */
static void touch_on_another_cpu(void)
{
    cpu_set_t others = all_cpus;
    CPU_CLR(sched_getcpu(), &others);
    CHECK(sched_setaffinity(0, sizeof others, &others) == 0, "%s", strerror(errno));
    touch_some();
}

/* A thread of its own: one that faults waits for as long as a starved pager is in that class. */
static void *find_idle_pager(void *unused)
{
    while (idle_pager == 0) {
        DIR *threads = opendir("/proc/self/task");
        for (struct dirent *one; (one = readdir(threads)) != NULL;)
            if (atoi(one->d_name) > 0 && sched_getscheduler(atoi(one->d_name)) == SCHED_IDLE)
                idle_pager = atoi(one->d_name);
        closedir(threads);
    }
    return unused;
}

static void share_a_cpu(void)
{
    pthread_t observer;
    fill_memory();
    CHECK(pthread_create(&observer, NULL, find_idle_pager, NULL) == 0, "no thread");
    for (double end = now_s() + PATIENCE_S; idle_pager == 0; touch_on_another_cpu())
        CHECK(now_s() < end, "the pager never entered the idle class");
    pthread_join(observer, NULL);
}

static int is_as_before(int thread)
{
    cpu_set_t cpus;
    return sched_getscheduler(thread) == SCHED_OTHER && sched_getaffinity(thread, sizeof cpus, &cpus) == 0
        && CPU_EQUAL(&cpus, &all_cpus);
}

/* A pager that stayed in the idle class, or on one CPU, would starve beside whatever computes there. */
static void has_a_free_pager_when_its_faults_end(void)
{
    share_a_cpu();
    for (double end = now_s() + PATIENCE_S; !is_as_before(idle_pager);) CHECK(now_s() < end, "the pager stays bound");
    touch_some();
    finish();
}

/*
 * It has no right then to bring a thread back from the idle class: another thread must become the pager. A pager that
 * had just left the class may instead stay as it was.
 */
static void may_change_its_user(void)
{
    share_a_cpu();
    CHECK(setuid(65534) == 0, "setuid: %s", strerror(errno));
    double end = now_s() + PATIENCE_S;
    for (int rounds = 0; sched_getscheduler(idle_pager) >= 0 && rounds < FREE_ROUNDS; touch_on_another_cpu()) {
        CHECK(now_s() < end, "the first pager stays bound, in class %d", sched_getscheduler(idle_pager));
        rounds = is_as_before(idle_pager) ? rounds + 1 : 0;
        /* Its faults must end now and then. */
        for (double pause = now_s() + 0.01; now_s() < pause;) {}
    }
    for (size_t at = 0; at < SIZE; at += PAGE) CHECK(memory[at] == 7, "%d at %zu", memory[at], at);
    finish();
}

/* As a service has it with SystemCallFilter=~@resources. */
static void may_be_forbidden_to_change_its_scheduling(void)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_sched_setscheduler, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_setpriority, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    CHECK(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0,
          "seccomp: %s", strerror(errno));
    fill_memory();
    for (int i = 0; i < 50; i++) touch_on_another_cpu();
    finish();
}

static const struct test tests[] = {
    {"has_a_free_pager_when_its_faults_end", has_a_free_pager_when_its_faults_end},
    {"may_change_its_user", may_change_its_user},
    {"may_be_forbidden_to_change_its_scheduling", may_be_forbidden_to_change_its_scheduling},
};

int main(int argc, char **argv) { return RUN(tests); }
