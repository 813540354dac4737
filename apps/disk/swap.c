#include "swap.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/swap.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "kernel.h"
#include "system.h"

/* The server's process id. The server holds a lock on the file. */
static const char StateFile[] = "/run/rum-swap.pid";

/* A second node of the NBD device. Its name in /proc/swaps keeps silos from starting (Rum.Silo/ActiveSwap.cs). */
static const char Node[] = "/dev/rum-swap";

enum { EXIT_TIMEOUT_MS = 60000 };

/* The first page of a swap area, as mkswap writes it. */
struct swap_header {
    char boot[1024];
    uint32_t version, last_page, bad_pages;
    char uuid[16], label[16];
    char unused[PAGE_BYTES - 1024 - 44 - 10];
    char magic[10];
};

_Static_assert(sizeof(struct swap_header) == PAGE_BYTES, "the swap header is one page");

static bool is_on(void)
{
    char line[512];
    FILE *swaps = fopen("/proc/swaps", "re");
    if (swaps == NULL) fail("cannot read /proc/swaps: %s; use a kernel with CONFIG_SWAP", strerror(errno));
    bool on = false;
    while (!on && fgets(line, sizeof line, swaps))
        on = strncmp(line, Node, strlen(Node)) == 0 && line[strlen(Node)] == ' ';
    fclose(swaps);
    return on;
}

static int lock_state(void)
{
    int state = open(StateFile, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (state < 0) fail("cannot create %s: %s", StateFile, strerror(errno));
    if (fcntl(state, F_SETLK, &(struct flock){.l_type = F_WRLCK}) != 0 || is_on())
        fail("swap on RUM is already on; run 'rum swap off' first");
    if (ftruncate(state, 0) != 0) fail("cannot write %s: %s", StateFile, strerror(errno));
    return state;
}

/* Before any thread starts, so that all inherit it: their allocations in the kernel must never wait for swap. */
static void become_flusher(void)
{
    if (prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0) != 0)
        fail("cannot mark the server as an I/O flusher: %s; this needs CAP_SYS_RESOURCE", strerror(errno));
    /* Sending a page needs memory. Only real-time threads may take some from below the kernel's minimum. */
    if (sched_setscheduler(0, SCHED_RR, &(struct sched_param){.sched_priority = 1}) != 0)
        say("cannot give the server real-time priority: %s. Swap may hang when memory is full; this needs "
            "CAP_SYS_NICE, and a cgroup that permits real-time threads",
            strerror(errno));
    int score = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (score < 0 || write(score, "-1000", 5) != 5)
        fail("cannot exempt the server from the OOM killer: %s; this needs CAP_SYS_RESOURCE", strerror(errno));
    close(score);
    /* A core dump would hold the encryption key and other programs' pages. */
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
}

static void create_node(const struct attachment *attachment)
{
    struct stat status;
    unlink(Node);
    if (fstat(attachment->control, &status) != 0 || mknod(Node, S_IFBLK | 0600, status.st_rdev) != 0)
        fail("cannot create %s: %s; this needs CAP_MKNOD", Node, strerror(errno));
}

static void remove_files(void)
{
    unlink(Node);
    unlink(StateFile);
}

static void format(uint64_t bytes)
{
    struct swap_header header = {.version = 1, .last_page = (uint32_t)(bytes / PAGE_BYTES - 1), .label = "rum"};
    memcpy(header.magic, "SWAPSPACE2", sizeof header.magic);
    int disk = open(Node, O_WRONLY | O_CLOEXEC);
    if (disk < 0 || write(disk, &header, sizeof header) != sizeof header || fsync(disk) != 0)
        fail("cannot write the swap header to %s: %s; check 'rum status'", Node, strerror(errno));
    close(disk);
}

/* The reader of a pipe or of the journal may itself be swapped out. The kernel's log never blocks. */
static void log_to_kernel(void)
{
    int nothing = open("/dev/null", O_RDWR | O_CLOEXEC), log = open("/dev/kmsg", O_WRONLY | O_CLOEXEC);
    dup2(nothing, STDIN_FILENO);
    dup2(nothing, STDOUT_FILENO);
    dup2(log >= 0 ? log : nothing, STDERR_FILENO);
    close(nothing);
    close(log);
}

static bool turn_off(void)
{
    if (swapoff(Node) == 0 || errno == EINVAL) return true;
    say("swap stays on, because its pages cannot be read back from %s: %s. Free some memory, and retry", Node,
        strerror(errno));
    return false;
}

static void run_server(uint64_t bytes, unsigned flags, int priority, int ready)
{
    static struct device device;
    static struct attachment attachment;
    int state = lock_state();
    atexit(remove_files);
    become_flusher();
    device_open_swap(&device, bytes, flags);
    sigset_t stop = block_stop_signals();
    kernel_attach(&attachment, &device);
    create_node(&attachment);
    format(bytes);
    if (mlockall(MCL_CURRENT | MCL_FUTURE) != 0)
        fail("cannot lock the server's memory: %s; this needs CAP_IPC_LOCK and free memory", strerror(errno));
    if (dprintf(state, "%d\n", getpid()) < 0) fail("cannot write %s: %s", StateFile, strerror(errno));
    if (swapon(Node, SWAP_FLAG_PREFER | priority) != 0)
        fail("cannot swap to %s: %s; see dmesg", attachment.path, strerror(errno));
    dprintf(STDOUT_FILENO, "Swap is on: %" PRIu64 " MiB on %s (%s).\n", bytes >> 20, Node, attachment.path);
    log_to_kernel();
    setsid();
    (void)!chdir("/");
    (void)!write(ready, "", 1);
    close(ready);

    int number;
    while (sigwait(&stop, &number) != 0 || !turn_off()) continue;
    kernel_detach(&attachment);
    rum_end();
}

void swap_on(uint64_t bytes, unsigned flags, int priority)
{
    int ready[2];
    char byte;
    kernel_load_driver();
    pid_t server = pipe2(ready, O_CLOEXEC) == 0 ? fork() : -1;
    if (server < 0) fail("cannot start the swap server: %s", strerror(errno));
    if (server == 0) {
        close(ready[0]);
        run_server(bytes, flags, priority, ready[1]);
        return;
    }
    close(ready[1]);
    if (read(ready[0], &byte, 1) != 1) fail("swap was not turned on");
}

void swap_off(void)
{
    struct flock holder = {.l_type = F_WRLCK};
    int state = open(StateFile, O_RDWR | O_CLOEXEC);
    if (state < 0 && errno != ENOENT) fail("cannot open %s: %s", StateFile, strerror(errno));
    bool running = state >= 0 && fcntl(state, F_GETLK, &holder) == 0 && holder.l_type != F_UNLCK;
    int server = running ? (int)syscall(SYS_pidfd_open, holder.l_pid, 0) : -1;
    if (running && server < 0 && errno != ESRCH)
        fail("cannot reach the swap server: %s; run this where 'rum swap on' ran", strerror(errno));
    if (is_on() && !turn_off()) exit(1);
    if (server >= 0 && syscall(SYS_pidfd_send_signal, server, SIGTERM, NULL, 0) == 0 &&
        poll(&(struct pollfd){server, POLLIN, 0}, 1, EXIT_TIMEOUT_MS) != 1)
        fail("swap is off, but its server (process %d) has not exited; see dmesg, and kill it", holder.l_pid);
    if (!running) remove_files();
    puts("Swap on RUM is off.");
}
