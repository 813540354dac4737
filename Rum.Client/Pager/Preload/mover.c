#define _GNU_SOURCE
#include "mover.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "batch.h"
#include "confine.h"
#include "connection.h"
#include "cpus.h"
#include "eviction.h"
#include "faults.h"
#include "kernel.h"
#include "last_thread.h"
#include "report.h"
#include "settings.h"
#include "turns.h"
#include "witness.h"

enum { STACK_BYTES = 64 << 10, OWN_BYTES = STACK_BYTES + BATCH_PAGES * PAGE };
enum { JOIN_TRIES = 3, WAKES_PER_CHECK = 16, FIRST_PAUSE_MS = 4 };
enum { STOPPED, STARTING, RUNNING };

static _Atomic uint32_t state, io;
static struct batch_tools tools;
static int pager, process, process_stat, errors, inherits_remote;
static long thread;
static const char *failure;
static struct reply reply;

static const char *explain_faults(int error)
{
    if (error == -ENOSYS) return "this kernel has no userfaultfd with write protection; Linux 5.15 or newer is needed";
    int file = faults_open(1);
    if (file < 0)
        return "userfaultfd is not permitted here. Permit /dev/userfaultfd (setfacl -m u:NAME:rw /dev/userfaultfd); in "
               "a container, pass --device /dev/userfaultfd";
    return "userfaultfd is permitted here for user mode only, and system calls (read, write) on remote memory would "
           "fail. Permit /dev/userfaultfd (setfacl -m u:NAME:rw /dev/userfaultfd), or set RUM_FAULT=inline if the "
           "program passes no large block to a system call";
}

static int open_control(void)
{
    long file = KERNEL(memfd_create, "rum-run", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (file < 0 || KERNEL(ftruncate, file, sizeof(struct control)) != 0) return -1;
    KERNEL(fcntl, file, F_ADD_SEALS, F_SEAL_SHRINK);
    long start = KERNEL(mmap, NULL, sizeof(struct control), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (kernel_failed(start)) return -1;
    KERNEL(madvise, start, sizeof(struct control), MADV_DONTFORK);
    tools.control = (struct control *)start;
    return (int)file;
}

/* Leaves stderr and the socket of a forked child in this thread's table. Returns whether there is a stderr. */
static int close_inherited(void)
{
    if (pager >= 0) {
        KERNEL(dup2, pager, STDIN_FILENO);
        if (pager == STDERR_FILENO) KERNEL(close, pager);
        pager = STDIN_FILENO;
    } else KERNEL(close, STDIN_FILENO);
    KERNEL(close, STDOUT_FILENO);
    if (KERNEL(close_range, STDERR_FILENO + 1, ~0u, 0) != 0) return -1;
    return KERNEL(fcntl, STDERR_FILENO, F_GETFD) >= 0;
}

static const char *introduce(const int *files, int count, uint64_t flags)
{
    flags |= (settings.user_mode ? JOIN_MARKED_ONLY : 0) | (settings.statistics ? JOIN_KEEP_STDERR : 0);
    flags |= settings.first == KERNEL(getpid, 0) ? JOIN_FIRST : 0;
    /* A pager exits with its last process, and may just be doing so. */
    for (int tries = pager >= 0 ? 1 : JOIN_TRIES; tries > 0; tries--) {
        if (pager < 0) pager = connection_open();
        if (pager < 0) return "the pager cannot be started or reached; check the limits (ulimit -u, ulimit -n)";
        connection_send(pager, MESSAGE_JOIN, flags, files, count);
        if (connection_receive(pager, &reply)) return reply.refused ? reply.reason : NULL;
        KERNEL(close, pager);
        pager = -1;
    }
    if (tools.filtered) return "the pager exited; check the seccomp filter (SystemCallFilter) and the limits (ulimit)";
    return "the pager exited; check the limits on memory (ulimit -v), processes (ulimit -u) and open files (ulimit -n)";
}

/* Reading smaps walks all page tables. A forked child does that for the pager, which has faults to resolve. */
static uint64_t copy_smaps(int smaps)
{
    for (uint64_t at = 0; at < sizeof tools.control->pages;) {
        long bytes = KERNEL(pread64, smaps, (char *)tools.control->pages + at, sizeof tools.control->pages - at, at);
        if (bytes <= 0) return bytes == 0 ? at : 0;
        at += (uint64_t)bytes;
    }
    return 0;
}

static int is_pipe(int file)
{
    struct stat status = {0};
    return KERNEL(newfstatat, file, "", &status, AT_EMPTY_PATH) == 0 && S_ISFIFO(status.st_mode);
}

static const char *join(void)
{
    int has_stderr = close_inherited();
    if (has_stderr < 0) return "close_range is not permitted here; Linux 5.15 or newer is needed";
    int marks = 0;
    tools.faults = faults_open_following(settings.user_mode, &tools.moves, &marks);
    if (tools.faults < 0 && tools.faults != -EMFILE) return explain_faults(tools.faults);
    tools.moves &= !settings.copies;
    int files[FILES] = {
        [FILE_FAULTS] = tools.faults,
        [FILE_CONTROL] = open_control(),
        [FILE_PAGEMAP] = (int)KERNEL(open, "/proc/thread-self/pagemap", O_RDONLY),
        [FILE_SMAPS] = (int)KERNEL(open, "/proc/thread-self/smaps", O_RDONLY),
        [FILE_STATM] = (int)KERNEL(open, "/proc/thread-self/statm", O_RDONLY),
        [FILE_STDERR] = STDERR_FILENO,
    };
    tools.memory = (int)KERNEL(open, "/proc/thread-self/mem", O_RDONLY);
    process = (int)KERNEL(pidfd_open, KERNEL(getpid, 0), 0);
    process_stat = (int)KERNEL(open, "/proc/self/stat", O_RDONLY);
    tools.pagemap = (int)KERNEL(dup, files[FILE_PAGEMAP]);
    /* After a change of user, pagemap and mem belong to root. */
    uint64_t flags = files[FILE_PAGEMAP] == -EACCES ? JOIN_NO_PAGEMAP : 0;
    if (flags != 0) files[FILE_PAGEMAP] = (int)KERNEL(dup, files[FILE_STATM]);
    tools.filtered = is_filtered();
    for (int i = 0; i < FILES; i++)
        if (files[i] < 0 || process_stat < 0 || (tools.memory < 0 && !tools.moves))
            return "/proc/self is not readable (as after a change of user), or the limit on open files is too low "
                   "(ulimit -n)";
    tools.control->moves = (uint32_t)tools.moves;
    tools.control->marks = (uint32_t)marks;
    tools.control->io = io | (settings.redirects ? IO_UNSEEN : 0);
    if (inherits_remote) tools.control->bytes = copy_smaps(files[FILE_SMAPS]);
    int count = has_stderr ? FILES : FILE_STDERR;
    const char *why = introduce(files, count, flags);
    errors = has_stderr && tools.filtered && !is_pipe(STDERR_FILENO) ? (int)KERNEL(dup, STDERR_FILENO) : -1;
    for (int i = FILE_CONTROL; i < count; i++) KERNEL(close, files[i]);
    return why;
}

/*
 * systemd's usual filter kills a process for pidfd_getfd. Under a filter, the mover therefore keeps the stderr that the
 * process had when it joined, unless that is a pipe, whose reader waits for its end.
 */
static void say(const char *what, const char *why, int is_fatal)
{
    int file = errors >= 0 ? errors
        : tools.filtered   ? (int)KERNEL(open, "/proc/self/fd/2", O_WRONLY | O_APPEND | O_NONBLOCK | O_NOCTTY)
                           : -1;
    if (file < 0 && (is_fatal || !tools.filtered)) file = (int)KERNEL(pidfd_getfd, process, STDERR_FILENO, 0);
    report(file, what, why);
    if (file != errors) KERNEL(close, file);
}

/* Returns 0 if the pager is gone, and 1 if the process leaves it. */
static int serve(struct control *control)
{
    /* The kernel does not report the end of the other threads. A young process is checked sooner, for its parent. */
    for (uint32_t wakes = 0, pause_ms = FIRST_PAUSE_MS;;) {
        uint32_t bell = control->bell, request = control->request;
        if (request == REQUEST_STOP && !control->evicted) return 1;
        if (request == REQUEST_WATCH || request == REQUEST_STOP) {
            if (request == REQUEST_WATCH) faults_register(tools.faults, control->start, control->bytes, 1);
            control->request = REQUEST_NONE;
            futex_wake(&control->request);
        } else if (request != REQUEST_NONE) turns_notify(pager);
        if (control->batch == BATCH_ASKED) {
            if (!eviction_run(&tools, pager)) return 0;
            continue;
        }
        control->mover_sleeps = 1;
        if (control->bell == bell && !turns_await(pager, &control->bell, bell, pause_ms)) return 0;
        control->mover_sleeps = 0;
        int is_idle = control->bell == bell;
        if ((is_idle || ++wakes % WAKES_PER_CHECK == 0) && witness_saw_fork()) say(WITNESS_WHAT, WITNESS_WHY, 0);
        if (!is_idle) continue;
        last_thread_exit_if_alone(process_stat);
        pause_ms = pause_ms < SECOND_MS / 2 ? 2 * pause_ms : SECOND_MS;
    }
}

/* A message could wait for ever, if a thread that needs a page holds the lock of stderr. */
static void kill_soon(void)
{
    int timer = -1;
    KERNEL(timer_create, CLOCK_MONOTONIC, &(struct sigevent){.sigev_signo = SIGKILL}, &timer);
    KERNEL(timer_settime, timer, 0, &(struct itimerspec){.it_value.tv_sec = 5}, NULL);
}

/* Closing the userfaultfd would turn evicted pages into zeros. */
static void lose_pager(struct control *control)
{
    if (!control->evicted) {
        KERNEL(close, tools.faults);
        say("the program falls back to local memory: ", "its pager (rum-pager) was killed", 0);
        return;
    }
    kill_soon();
    say("killing the program: ", "its pager (rum-pager) was killed, so its remote memory is lost", 1);
    KERNEL(pidfd_send_signal, process, SIGKILL, NULL, 0);
    KERNEL(exit_group, 128 + SIGKILL);
}

static int run(void *unused)
{
    (void)unused;
    KERNEL(prctl, PR_SET_NAME, "rum-mover");
    ask_for_short_slices();
    cpus_widen(0);
    failure = join();
    if (failure == NULL) witness_begin();
    if (failure == NULL && inherits_remote) eviction_guard_forks();
    if (failure == NULL && KERNEL(geteuid, 0) == 0) confine_mover();
    int joined = failure == NULL;
    state = joined ? RUNNING : STOPPED;
    futex_wake(&state);
    if (!joined) return 0;
    tools.control->io |= io;
    if (!serve(tools.control)) lose_pager(tools.control);
    state = STOPPED;
    tools.control->request = REQUEST_NONE;
    futex_wake(&tools.control->request);
    return 0;
}

const char *mover_start(int socket, int evicted)
{
    static const unsigned long flags =
        CLONE_VM | CLONE_FS | CLONE_SIGHAND | CLONE_THREAD | CLONE_SYSVSEM | CLONE_UNTRACED;
    long own = KERNEL(mmap, NULL, OWN_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (kernel_failed(own)) return "there is no address space left (ulimit -v)";
    KERNEL(madvise, own, OWN_BYTES, MADV_RANDOM);
    KERNEL(madvise, own, OWN_BYTES, MADV_NOHUGEPAGE);
    /* A forked child starts no pager. Any other process may fork one on this stack while it joins. */
    if (socket >= 0) KERNEL(madvise, own, OWN_BYTES, MADV_DONTFORK);
    tools.staging = (char *)own + STACK_BYTES;
    pager = socket;
    inherits_remote = evicted;
    state = STARTING;
    thread = kernel_clone(flags, tools.staging, run, NULL);
    if (thread < 0) {
        state = STOPPED;
        return "the operating system refused a thread; raise the limit on threads (ulimit -u, pids.max, TasksMax)";
    }
    while (state == STARTING) futex_wait(&state, STARTING);
    KERNEL(madvise, own, OWN_BYTES, MADV_DONTFORK);
    return failure;
}

struct control *mover_control(void) { return state == RUNNING ? tools.control : NULL; }

void mover_request(uint32_t request)
{
    struct control *control = tools.control;
    control->request = request;
    control->bell++;
    futex_wake(&control->bell);
    while (control->request != REQUEST_NONE && state == RUNNING) futex_wait(&control->request, request);
}

int mover_stop(void)
{
    if (state != RUNNING) return 1;
    mover_request(REQUEST_STOP);
    while (state == STOPPED && KERNEL(tgkill, KERNEL(getpid, 0), thread, 0) == 0)
        KERNEL(nanosleep, &(struct timespec){.tv_nsec = 100000}, NULL);
    return state == STOPPED;
}

void mover_keep_local(uintptr_t address)
{
    tools.kept = address & -(uintptr_t)PAGE;
    KERNEL(madvise, tools.kept, PAGE, MADV_RANDOM);
    KERNEL(madvise, tools.kept, PAGE, MADV_POPULATE_WRITE);
}

void mover_note_io(uint32_t kinds)
{
    if ((io & kinds) == kinds) return;
    io |= kinds;
    if (state == RUNNING) tools.control->io |= kinds;
}

void mover_forget(void) { state = STOPPED; }
