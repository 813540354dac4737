/* System calls that hold a lock of the kernel while they wait for a page. The pager must never need that lock. */
#include "check.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/mman.h>

#include "pager.h"

enum { BYTES = 32 << 20 };

static char *cold_memory(void)
{
    char *memory = mmap(NULL, BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    fill(memory, BYTES, 1);
    return memory;
}

static void await_state(pid_t process, char state)
{
    char path[32], text[128] = "";
    (void)snprintf(path, sizeof path, "/proc/%d/stat", process);
    int file = open(path, O_RDONLY);
    while (pread(file, text, sizeof text - 1, 0) > 0 && strrchr(text, ')')[2] != state) sched_yield();
    close(file);
}

/* Outside of the job's memory, so that it runs while the pager is stopped. */
static void direct(int orders)
{
    pid_t ids[2];
    CHECK(read(orders, ids, sizeof ids) == sizeof ids, "read");
    pid_t pager = ids[0], child = ids[1];
    await_state(getppid(), 'T');
    kill(pager, SIGSTOP);
    await_state(pager, 'T');
    kill(child, SIGKILL);
    await_state(child, 'Z');
    kill(getppid(), SIGCONT);
    await_state(getppid(), 'S');
    kill(pager, SIGCONT);
    _exit(0);
}

/* The pager learns of the child's exit and of the reader's fault at once, and has the pipe's last writing end. */
static void reads_the_stderr_of_a_child(void)
{
    int orders[2], output[2];
    CHECK(pipe(orders) == 0, "pipe");
    if (fork() == 0) direct(orders[0]);
    char *memory = cold_memory(), byte;
    CHECK(pipe(output) == 0 && dup2(output[1], STDERR_FILENO) >= 0 && close(output[1]) == 0, "pipe");
    pid_t ids[2] = {own_pager(), fork()};
    if (ids[1] == 0 && write(STDERR_FILENO, "ab", 2) == 2) pause();
    CHECK(close(STDERR_FILENO) == 0 && read(output[0], &byte, 1) == 1, "the child");
    CHECK(madvise(memory, PAGE, MADV_DONTNEED) == 0 && write(orders[1], ids, sizeof ids) == sizeof ids, "write");
    CHECK(raise(SIGSTOP) == 0 && read(output[0], memory, 1) == 1 && *memory == 'b', "the output");
    CHECK(read(output[0], memory, 1) == 0, "the pipe's end");
}

static void polls_into_remote_pages(void)
{
    int poll = epoll_create1(0), ends[2];
    CHECK(pipe(ends) == 0, "pipe");
    CHECK(epoll_ctl(poll, EPOLL_CTL_ADD, ends[1], &(struct epoll_event){.events = EPOLLOUT}) == 0, "epoll_ctl");
    char *memory = cold_memory();
    for (size_t at = 0; at < BYTES; at += PAGE)
        CHECK(epoll_wait(poll, (struct epoll_event *)(memory + at), 1, 0) == 1, "epoll_wait");
}

static const struct test tests[] = {
    {"reads_the_stderr_of_a_child", reads_the_stderr_of_a_child},
    {"polls_into_remote_pages", polls_into_remote_pages},
};

int main(int argc, char **argv) { return RUN(tests); }
