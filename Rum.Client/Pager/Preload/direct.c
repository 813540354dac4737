/*
 * O_DIRECT reads whose pages could be evicted while a device writes to them go through a buffer that stays local.
 * Eviction by copying (before Linux 6.8) cannot tell which pages those are. A move can if the file system pins them,
 * but others, such as NFS, only take references.
 */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <aio.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/statfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include "faults.h"
#include "kernel.h"
#include "mover.h"
#include "next.h"
#include "settings.h"

enum { SECTOR = 512, BUFFER_BYTES = 1 << 20, OWN_OFFSET = -1 };

static int evicts_by_copying(void)
{
    static _Atomic int copies = -1;
    int moves = 0, marks, file = copies < 0 ? faults_open_following(1, &moves, &marks) : -1;
    if (file >= 0) KERNEL(close, file);
    if (copies < 0) copies = settings.copies || !moves;
    return copies;
}

/* Block devices have the type of /dev, which is that of tmpfs. */
static int pins_pages(int file)
{
    struct statfs system = {0};
    KERNEL(fstatfs, file, &system);
    return system.f_type == EXT4_SUPER_MAGIC || system.f_type == XFS_SUPER_MAGIC || system.f_type == BTRFS_SUPER_MAGIC
        || system.f_type == TMPFS_MAGIC;
}

static int needs_buffer(int file, const struct iovec *parts, int count)
{
    if (count <= 0 || parts == NULL || ((uintptr_t)parts->iov_base | parts->iov_len) % SECTOR != 0) return 0;
    long flags = evicts_by_copying() || mover_control() != NULL ? KERNEL(fcntl, file, F_GETFL) : 0;
    return flags >= 0 && (flags & O_DIRECT) && (evicts_by_copying() || !pins_pages(file));
}

static long read_part(int file, char *buffer, struct iovec part, off_t offset, int flags)
{
    size_t done = 0;
    while (done < part.iov_len) {
        struct iovec step = {buffer, part.iov_len - done < BUFFER_BYTES ? part.iov_len - done : BUFFER_BYTES};
        long bytes = KERNEL(preadv2, file, &step, 1, offset == OWN_OFFSET ? offset : offset + (off_t)done, 0, flags);
        if (bytes < 0) return done > 0 ? (long)done : bytes;
        memcpy((char *)part.iov_base + done, buffer, (size_t)bytes);
        done += (size_t)bytes;
        if ((size_t)bytes < step.iov_len) break;
    }
    return (long)done;
}

static ssize_t read_buffered(int file, const struct iovec *parts, int count, off_t offset, int flags)
{
    /* Shared memory is never paged. */
    long buffer = KERNEL(mmap, NULL, BUFFER_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (kernel_failed(buffer)) return with_errno(buffer);
    long done = 0, bytes = 0;
    for (int i = 0; i < count && (i == 0 || bytes == (long)parts[i - 1].iov_len); i++) {
        bytes = read_part(file, (char *)buffer, parts[i], offset == OWN_OFFSET ? offset : offset + done, flags);
        done += bytes > 0 ? bytes : 0;
    }
    KERNEL(munmap, buffer, BUFFER_BYTES);
    return with_errno(done > 0 ? done : bytes);
}

EXPORT ssize_t read(int file, void *to, size_t bytes)
{
    NEXT(read);
    struct iovec part = {to, bytes};
    return needs_buffer(file, &part, 1) ? read_buffered(file, &part, 1, OWN_OFFSET, 0) : next(file, to, bytes);
}

EXPORT ssize_t pread(int file, void *to, size_t bytes, off_t offset)
{
    NEXT(pread);
    struct iovec part = {to, bytes};
    return offset >= 0 && needs_buffer(file, &part, 1) ? read_buffered(file, &part, 1, offset, 0)
                                                       : next(file, to, bytes, offset);
}

EXPORT ssize_t readv(int file, const struct iovec *parts, int count)
{
    NEXT(readv);
    return needs_buffer(file, parts, count) ? read_buffered(file, parts, count, OWN_OFFSET, 0)
                                            : next(file, parts, count);
}

EXPORT ssize_t preadv(int file, const struct iovec *parts, int count, off_t offset)
{
    NEXT(preadv);
    return offset >= 0 && needs_buffer(file, parts, count) ? read_buffered(file, parts, count, offset, 0)
                                                           : next(file, parts, count, offset);
}

EXPORT ssize_t preadv2(int file, const struct iovec *parts, int count, off_t offset, int flags)
{
    NEXT(preadv2);
    return needs_buffer(file, parts, count) ? read_buffered(file, parts, count, offset, flags)
                                            : next(file, parts, count, offset, flags);
}

/* What _FORTIFY_SOURCE makes of read and pread. The C library's versions report an overflow. */
EXPORT ssize_t __read_chk(int file, void *to, size_t bytes, size_t capacity)
{
    if (bytes <= capacity) return read(file, to, bytes);
    NEXT(__read_chk);
    return next(file, to, bytes, capacity);
}

EXPORT ssize_t __pread_chk(int file, void *to, size_t bytes, off_t offset, size_t capacity)
{
    if (bytes <= capacity) return pread(file, to, bytes, offset);
    NEXT(__pread_chk);
    return next(file, to, bytes, offset, capacity);
}

/* POSIX AIO reads inside the C library, so the pager has to look for such files. */
EXPORT int aio_read(struct aiocb *request)
{
    NEXT(aio_read);
    mover_note_io(IO_UNSEEN);
    return next(request);
}

EXPORT int lio_listio(int mode, struct aiocb *const requests[], int count, struct sigevent *event)
{
    NEXT(lio_listio);
    mover_note_io(IO_UNSEEN);
    return next(mode, requests, count, event);
}

EXPORT int aio_read64(struct aiocb64 *request) { return aio_read((struct aiocb *)request); }

EXPORT int lio_listio64(int mode, struct aiocb64 *const requests[], int count, struct sigevent *event)
{
    return lio_listio(mode, (struct aiocb *const *)requests, count, event);
}

EXPORT __typeof__(__pread_chk) __pread64_chk __attribute__((alias("__pread_chk")));
EXPORT __typeof__(pread) pread64 __attribute__((alias("pread")));
EXPORT __typeof__(preadv) preadv64 __attribute__((alias("preadv")));
EXPORT __typeof__(preadv2) preadv64v2 __attribute__((alias("preadv2")));
