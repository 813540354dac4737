#define _GNU_SOURCE
#include "faults.h"

#include <fcntl.h>
#include <linux/userfaultfd.h>
#include <sys/ioctl.h>

#include "kernel.h"

/* Of Linux 6.1, which Ubuntu 22.04's headers lack. */
#ifndef USERFAULTFD_IOC_NEW
#define USERFAULTFD_IOC_NEW _IO(UFFDIO, 0x00)
#endif

/* A test builds the library without them, to take the paths of Linux 6.1. */
#ifndef NEWER_FEATURES
#define NEWER_FEATURES (FEATURE_MARKERS | FEATURE_POISON | FEATURE_MOVE)
#endif

/* Of Linux 6.4, 6.6 and 6.8, which Debian 12's headers lack. */
enum { FEATURE_MARKERS = 1 << 13, FEATURE_POISON = 1 << 14, FEATURE_MOVE = 1 << 16, MOVE_WITHOUT_WAKING = 1 };
struct move {
    uint64_t to, from, bytes, mode;
    int64_t moved;
};
#define IOCTL_MOVE _IOWR(UFFDIO, 0x05, struct move)

int faults_open(int user_mode)
{
    const int flags = O_CLOEXEC | O_NONBLOCK;
    if (user_mode) return (int)KERNEL(userfaultfd, flags | UFFD_USER_MODE_ONLY);
    long device = KERNEL(open, "/dev/userfaultfd", O_RDWR | O_CLOEXEC);
    long file = device < 0 ? -1 : KERNEL(ioctl, device, USERFAULTFD_IOC_NEW, flags);
    if (device >= 0) KERNEL(close, device);
    return (int)(file >= 0 ? file : KERNEL(userfaultfd, flags));
}

int faults_open_following(int user_mode, int *moves, int *marks)
{
    static const uint64_t needed = UFFD_FEATURE_EVENT_REMAP | UFFD_FEATURE_EVENT_REMOVE | UFFD_FEATURE_EVENT_UNMAP
        | UFFD_FEATURE_PAGEFAULT_FLAG_WP | UFFD_FEATURE_THREAD_ID;
    /* A descriptor takes one handshake, so the first only asks what there is. */
    struct uffdio_api api = {.api = UFFD_API};
    int file = faults_open(user_mode);
    if (file < 0) return file;
    KERNEL(ioctl, file, UFFDIO_API, &api);
    KERNEL(close, file);
    api = (struct uffdio_api){.api = UFFD_API, .features = needed | (api.features & NEWER_FEATURES)};
    *moves = (api.features & FEATURE_MOVE) != 0;
    *marks = (api.features & FEATURE_MARKERS) != 0;
    file = faults_open(user_mode);
    if (file < 0 || KERNEL(ioctl, file, UFFDIO_API, &api) == 0) return file;
    KERNEL(close, file);
    return -ENOSYS;
}

long faults_register(int file, uint64_t start, uint64_t bytes, int protectable)
{
    struct uffdio_register range = {
        .range = {start, bytes}, .mode = UFFDIO_REGISTER_MODE_MISSING | (protectable ? UFFDIO_REGISTER_MODE_WP : 0)};
    return KERNEL(ioctl, file, UFFDIO_REGISTER, &range);
}

long faults_unregister(int file, uint64_t start, uint64_t bytes)
{
    struct uffdio_range range = {start, bytes};
    return KERNEL(ioctl, file, UFFDIO_UNREGISTER, &range);
}

long faults_protect(int file, uint64_t start, uint64_t bytes, int on)
{
    struct uffdio_writeprotect range = {.range = {start, bytes}, .mode = on ? UFFDIO_WRITEPROTECT_MODE_WP : 0};
    return KERNEL(ioctl, file, UFFDIO_WRITEPROTECT, &range);
}

/* The kernel finds the mapping before it refuses this request for its kind of memory. */
long faults_check(int file, uint64_t start, uint64_t bytes)
{
    struct uffdio_continue range = {.range = {start, bytes}};
    long result = KERNEL(ioctl, file, UFFDIO_CONTINUE, &range);
    return result == -EINVAL ? 0 : result;
}

long faults_move(int file, uint64_t to, uint64_t from, uint64_t bytes)
{
    struct move move = {.to = to, .from = from, .bytes = bytes, .mode = MOVE_WITHOUT_WAKING};
    long result = KERNEL(ioctl, file, IOCTL_MOVE, &move);
    return move.moved > 0 ? move.moved : result;
}

/*
 * The fault of a futex operation fails where that of MADV_POPULATE_WRITE would wait. This one adds 0 to a word, and
 * wakes a waiter, for nothing, only if the word has one unlikely value.
 */
void faults_unshare(uint64_t start, uint64_t bytes)
{
    const uint32_t add_nothing = FUTEX_OP(FUTEX_OP_ADD, 0, FUTEX_OP_CMP_EQ, 0x7a5);
    uint32_t unwatched = 0;
    for (uint64_t page = start; page < start + bytes; page += PAGE)
        KERNEL(futex, &unwatched, FUTEX_WAKE_OP_PRIVATE, 0, 0, page, add_nothing);
}
