#define _GNU_SOURCE
#include "child.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/userfaultfd.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "faults.h"
#include "next.h"
#include "pages.h"
#include "remote.h"
#include "room.h"

enum { PAGE = 4096, PIECE = 64 * PAGE, LOOK_MS = 1, LOOKS = 200 };

/* What the process had from its parent; stretches are sorted by address. */
static struct remote_live *inherited;
size_t inherited_count;
static atomic_int *complete;

/*
 * In a child without a copy: all that its parent had, as one object. To free it does nothing; to read the first byte of
 * it ends the child, with words of librum.so.
 */
static struct remote_live missing = {.object_bytes = 1};

/* Between the functions that fork calls. */
static __thread struct {
    struct remote_live *live;
    size_t count;
    int refused; /* there is something, but no room for a copy */
    atomic_int *complete; /* whether the child has all; both see it */
    int parent, child;    /* a pair of sockets: the child's userfaultfd comes by it */
} handed __attribute__((tls_model("initial-exec")));

static const struct remote_live *find(const void *pointer)
{
    size_t low = 0, high = inherited_count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (inherited[middle].start <= (uintptr_t)pointer) low = middle + 1;
        else high = middle;
    }
    const struct remote_live *one = low > 0 ? &inherited[low - 1] : NULL;
    return one != NULL && (uintptr_t)pointer - one->start < one->bytes ? one : NULL;
}

int find_inherited(const void *pointer) { return find(pointer) != NULL; }

size_t inherited_size(const void *pointer) { return find(pointer)->object_bytes; }

static void pause_ms(void)
{
    struct timespec t = {0, 1000000};
    nanosleep(&t, NULL);
}

/* Where this leaves nothing to hand on the child has a hole there, and librum.so tells it so when it touches that. */
static void before(void)
{
    /* A process that is still waiting for its own copy: the kernel would give its child zeros. */
    while (complete != NULL && !atomic_load(complete)) pause_ms();
    int error = errno, pair[2];
    uint64_t bytes = 0;
    memset(&handed, 0, sizeof handed);
    handed.live = remote_live(&handed.count);
    for (size_t i = 0; i < handed.count; i++) bytes += handed.live[i].bytes;
    handed.complete = bytes == 0 || bytes > room_bytes()
        ? MAP_FAILED
        : mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (handed.complete != MAP_FAILED && socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) == 0) {
        handed.parent = pair[0];
        handed.child = pair[1];
    } else {
        if (handed.complete != MAP_FAILED) munmap(handed.complete, PAGE);
        next()->free(handed.live);
        handed.refused = bytes > 0;
        handed.count = 0;
    }
    errno = error;
}

/* The child's userfaultfd, and who it is. */
union passed {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(int))];
};

static void send_file(int to, int file)
{
    pid_t self = getpid();
    struct iovec content = {&self, sizeof self};
    union passed passed;
    memset(&passed, 0, sizeof passed);
    struct msghdr message = {
        .msg_iov = &content, .msg_iovlen = 1, .msg_control = passed.bytes, .msg_controllen = sizeof passed.bytes};
    passed.header =
        (struct cmsghdr){.cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS, .cmsg_len = CMSG_LEN(sizeof file)};
    memcpy(CMSG_DATA(&passed.header), &file, sizeof file);
    sendmsg(to, &message, MSG_NOSIGNAL);
}

static int receive_file(int from, pid_t *sender)
{
    int file = -1;
    struct iovec content = {sender, sizeof *sender};
    union passed passed;
    struct msghdr message = {
        .msg_iov = &content, .msg_iovlen = 1, .msg_control = passed.bytes, .msg_controllen = sizeof passed.bytes};
    ssize_t bytes;
    do bytes = recvmsg(from, &message, MSG_CMSG_CLOEXEC);
    while (bytes < 0 && errno == EINTR);
    if (bytes == sizeof *sender && CMSG_FIRSTHDR(&message) != NULL)
        memcpy(&file, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof file);
    return file;
}

/*
 * Maps the remote pages of a range, and with a file registers them there. The child has inherited the local ones
 * from the kernel. 0: it failed.
 */
static int map_remote(uintptr_t start, uint64_t bytes, int protection, int file)
{
    for (uint64_t done = 0, run; done < bytes; done += run) {
        int local;
        char *at = (char *)start + done;
        run = pages_run(at, bytes - done, PAGE_LOCAL, &local);
        struct uffdio_register all = {.range = {(uintptr_t)at, run}, .mode = UFFDIO_REGISTER_MODE_MISSING};
        if (local) continue;
        if (mmap(at, run, protection, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1, 0) != at
            || (file >= 0 && ioctl(file, UFFDIO_REGISTER, &all) != 0))
            return 0;
    }
    return 1;
}

/* All of it, with missing pages that the parent brings. */
static int map_all(uintptr_t start, uint64_t bytes)
{
    struct uffdio_api api = {.api = UFFD_API};
    int of_kernel, file = faults_open(&of_kernel);
    if (file >= 0 && ioctl(file, UFFDIO_API, &api) == 0 && map_remote(start, bytes, PROT_READ | PROT_WRITE, file))
        return file;
    if (file >= 0) close(file);
    return -1;
}

/* The addresses stay taken: what the kernel put there would be mistaken for the parent's. */
static void miss(struct remote_space heap)
{
    if (!map_remote(heap.start, heap.bytes, PROT_NONE, -1)) return;
    missing.start = heap.start;
    missing.bytes = heap.bytes;
    inherited = &missing;
    inherited_count = 1;
}

/* Nothing here allocates: locks may still be held. */
static void in_child(void)
{
    struct remote_space heap = remote_space;
    remote_forget();
    if (handed.refused) miss(heap);
    if (handed.count == 0) return;
    close(handed.parent);
    const struct remote_live *last = &handed.live[handed.count - 1];
    int file = map_all(handed.live[0].start, last->start + last->bytes - handed.live[0].start);
    if (file >= 0) {
        inherited = handed.live;
        inherited_count = handed.count;
        complete = handed.complete;
        send_file(handed.child, file);
        close(file);
    } else miss(heap);
    close(handed.child);
}

/*
 * Copies by way of local memory: the kernel may not be allowed to fetch remote pages by itself. Returns 0, or why it
 * can't go on; ESRCH: the child runs another program, or is gone.
 */
static int copy(int file, const struct remote_live *live, char *piece)
{
    for (uint64_t done = 0; done < live->bytes;) {
        int local;
        uint64_t bytes = live->bytes - done < PIECE ? live->bytes - done : PIECE;
        bytes = pages_run((const char *)live->start + done, bytes, PAGE_LOCAL, &local);
        if (!local) memcpy(piece, (const char *)live->start + done, bytes);
        for (uint64_t at = 0; at < bytes && !local;) {
            struct uffdio_copy pages = {
                .dst = live->start + done + at, .src = (uintptr_t)piece + at, .len = bytes - at};
            if (ioctl(file, UFFDIO_COPY, &pages) == 0) break;
            if (pages.copy > 0) at += (uint64_t)pages.copy;
            else if (errno == EEXIST || errno == ENOENT) at += PAGE; /* it is there, or was unmapped */
            else if (errno != EAGAIN) return errno;
        }
        done += bytes;
    }
    return 0;
}

/*
 * Whether the child wants the memory: it waits for a page, or goes on for long without exec. A page of its own tells
 * whether it is still the same program.
 */
static int wants_it(int file, const struct remote_live *first, char *piece)
{
    struct pollfd fault = {.fd = file, .events = POLLIN};
    if (pages_count((const char *)first->start, PAGE, PAGE_LOCAL) > 0) return 1;
    memcpy(piece, (const char *)first->start, PAGE);
    for (int i = 0; i < LOOKS; i++) {
        struct uffdio_copy page = {.dst = first->start, .src = (uintptr_t)piece, .len = PAGE};
        if (ioctl(file, UFFDIO_COPY, &page) != 0 && errno != EEXIST && errno != EAGAIN) return 0;
        if (poll(&fault, 1, LOOK_MS) == 1) return 1;
    }
    return 1;
}

static void in_parent(void)
{
    if (handed.count == 0) return;
    int error = errno;
    close(handed.child);
    pid_t child;
    int file = receive_file(handed.parent, &child), failure = 0;
    close(handed.parent);
    char *piece = mmap(NULL, PIECE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (file >= 0 && piece == MAP_FAILED) failure = errno;
    else if (file >= 0 && wants_it(file, handed.live, piece)) {
        for (size_t i = 0; i < handed.count && failure == 0; i++) failure = copy(file, &handed.live[i], piece);
    }
    if (failure != 0 && failure != ESRCH) {
        char line[256];
        int bytes = snprintf(line, sizeof line,
                             "rum: killing process %d: cannot copy its parent's remote memory: %s\n",
                             (int)child, strerror(failure));
        if (write(STDERR_FILENO, line, (size_t)bytes) < 0) {}
        kill(child, SIGKILL);
    }
    /* With this, what isn't there reads as zeros: pages that nobody had. */
    if (file >= 0) close(file);
    atomic_store(handed.complete, 1);
    munmap(handed.complete, PAGE);
    if (piece != MAP_FAILED) munmap(piece, PIECE);
    next()->free(handed.live);
    errno = error;
}

void child_watch_first(void) { pthread_atfork(NULL, NULL, in_child); }

void child_watch(void) { pthread_atfork(before, in_parent, NULL); }
