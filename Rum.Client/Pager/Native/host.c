/*
 * librum.so is a guest in somebody's program. Its threads, and those of the runtime inside, take none of the program's
 * signals, whose handlers may touch remote memory that only they can bring. Their file descriptors stand in a table of
 * their own: a program may close all that it sees (daemons do), and open files under the same numbers. Without that the
 * kernel would give zeros for evicted pages as soon as the last userfaultfd is closed.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <linux/membarrier.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "fault.h"
#include "host.h"

/* A program that locks all of its memory locks stacks, too. */
enum { SIGNALS = 64, STACK_BYTES = 256 << 10 };
enum { PIPE_BYTES = 4096, SAY_WAIT_MS = 200 };

int rum_host_is_pager;

struct root {
    int apart;
    sem_t ready;
};

/*
 * The program's stderr, whatever it is at the moment, also for threads that have another table; -1: the kernel or a
 * sandbox refuses.
 */
static int borrow_stderr(void)
{
    if (rum_host_is_pager) return -1;
    int self = (int)syscall(SYS_pidfd_open, getpid(), 0);
    if (self < 0) return -1;
    int theirs = (int)syscall(SYS_pidfd_getfd, self, STDERR_FILENO, 0);
    syscall(SYS_close, self);
    return theirs;
}

/* For all that is linked into librum.so: a runtime that ends the process because of a defect says why by this call. */
__attribute__((visibility("hidden"))) ssize_t write(int file, const void *from, size_t bytes)
{
    int theirs = file == STDERR_FILENO ? borrow_stderr() : -1;
    ssize_t done = syscall(SYS_write, theirs >= 0 ? theirs : file, from, bytes);
    if (theirs >= 0) {
        int error = errno;
        syscall(SYS_close, theirs);
        errno = error;
    }
    return done;
}

static int write_all(int file, const char *text, uint64_t bytes, int wait_ms)
{
    while (bytes > 0) {
        struct pollfd room = {.fd = file, .events = POLLOUT};
        if (poll(&room, 1, wait_ms) == 0) return 0;
        /* So much fits into a pipe that poll calls writable. */
        ssize_t done = syscall(SYS_write, file, text, bytes < PIPE_BYTES ? bytes : PIPE_BYTES);
        if (done < 0 && errno != EINTR) return 0;
        if (done > 0) {
            text += done;
            bytes -= (uint64_t)done;
        }
    }
    return 1;
}

/* The caller may be the pager or the sender of heartbeats, so a reader that has stalled costs lines and not time. */
static void say(const char *text, uint64_t bytes)
{
    static atomic_ulong dropped;
    char notice[96];
    int theirs = borrow_stderr(), file = theirs >= 0 ? theirs : STDERR_FILENO;
    unsigned long before = atomic_exchange(&dropped, 0);
    int length =
        snprintf(notice, sizeof notice, "rum: dropped %lu messages because stderr did not accept them\n", before);
    if (before > 0 && !write_all(file, notice, (uint64_t)length, 0)) atomic_fetch_add(&dropped, before + 1);
    else if (!write_all(file, text, bytes, SAY_WAIT_MS)) atomic_fetch_add(&dropped, 1);
    if (theirs >= 0) syscall(SYS_close, theirs);
}

/*
 * A table of its own for the calling thread and all that it starts, without what is the program's: a pipe must end when
 * the program closes it.
 */
static void leave_table(void)
{
    int theirs = borrow_stderr(), keeps = theirs < 0 && fcntl(STDERR_FILENO, F_GETFD) >= 0;
    if (theirs >= 0) close(theirs);
    if (syscall(SYS_close_range, STDERR_FILENO + 1, ~0u, CLOSE_RANGE_UNSHARE) != 0) return;
    /* No file of ours may get one of these numbers, by which libraries read and write. This one can be neither. */
    int nothing = (int)syscall(SYS_memfd_create, "rum-nothing", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (nothing < 0) return;
    fcntl(nothing, F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_GROW | F_SEAL_SHRINK);
    for (int standard = 0; standard <= STDERR_FILENO - keeps; standard++)
        if (standard != nothing) dup3(nothing, standard, O_CLOEXEC);
    if (nothing > STDERR_FILENO) close(nothing);
}

__thread int rum_telling __attribute__((tls_model("initial-exec"), visibility("hidden")));

/* The program's function may use remote memory as any other of its code, also where it is called from inside a call. */
void rum_tell(void (*function)(void *, int64_t, int), void *state, int64_t bytes, int error)
{
    int inside = rum_inside;
    rum_inside = 0;
    rum_telling++;
    function(state, bytes, error);
    rum_telling--;
    rum_inside = inside;
}

static int start(int apart);
static const struct rum_host host = {
    start, say, rum_host_region, rum_host_farewell, &environ, rum_tell, rum_watch_idle,
};

static void *serve(void *argument)
{
    struct root *root = argument;
    int apart = root->apart;
    if (apart) leave_table();
    rum_inside++;
    rum_managed_host(&host);
    sem_post(&root->ready);
    rum_managed_serve(apart);
    return NULL;
}

static int start(int apart)
{
    struct root root = {.apart = apart};
    sigset_t all, before;
    pthread_t thread;
    pthread_attr_t small;
    pthread_attr_init(&small);
    pthread_attr_setstacksize(&small, STACK_BYTES);
    sem_init(&root.ready, 0, 0);
    /* Threads begin with the signals of who starts them blocked. Runtimes stop threads by SIGRTMIN. */
    sigfillset(&all);
    sigdelset(&all, SIGRTMIN);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(&thread, &small, serve, &root);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&small);
    if (error != 0) return error;
    pthread_detach(thread);
    while (sem_wait(&root.ready) != 0) {}
    return 0;
}

static void *wait_for(void *released)
{
    while (sem_wait(released) != 0) {}
    return NULL;
}

/* The runtime aborts the process when it cannot start its first threads, so that is tried before. Returns an errno. */
static int probe_threads(void)
{
    enum { NEEDED = 3 };
    pthread_t threads[NEEDED];
    sigset_t all, before;
    sem_t released;
    int started = 0, error = 0;
    sem_init(&released, 0, 0);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    while (started < NEEDED && (error = pthread_create(&threads[started], NULL, wait_for, &released)) == 0) started++;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    for (int i = 0; i < started; i++) sem_post(&released);
    for (int i = 0; i < started; i++) pthread_join(threads[i], NULL);
    return error;
}

/*
 * The runtime takes signals for the whole process as it begins (SIGPIPE is ignored then, also by all children). It
 * needs none but the one by which it stops threads.
 */
static int begin(void)
{
    struct sigaction before[SIGNALS + 1], after;
    for (int i = 1; i <= SIGNALS; i++)
        if (sigaction(i, NULL, &before[i]) != 0) before[i].sa_flags = -1;
    /* The runtime asks for this in its first thread. Where a process has several that waits for a grace period of the
     * kernel's, 10 ms and more; while it has one it costs nothing. */
    syscall(SYS_membarrier, MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED, 0, 0);
    int error = probe_threads();
    if (error == 0) error = start(1);
    for (int i = 1; i <= SIGNALS; i++) {
        if (i == SIGRTMIN || before[i].sa_flags == -1 || sigaction(i, NULL, &after) != 0) continue;
        if (after.sa_sigaction != before[i].sa_sigaction) sigaction(i, &before[i], NULL);
    }
    return error;
}

int rum_host_begin(void)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static int error = -1;
    pthread_mutex_lock(&lock);
    if (error != 0) error = begin();
    int result = error;
    pthread_mutex_unlock(&lock);
    return result;
}
