/* A read that a FUSE server answers only after its buffer has become cold. Run it under unshare --mount. */
#include "check.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <pthread.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "direct.h"

enum { BYTES = 64 << 10, WORK = 48 << 20, SEED = 7 };

#ifdef WITHOUT_LIBRUM
#define begin()
#define rum_alloc malloc
#define rum_aligned_alloc aligned_alloc
#endif

/* The mount's root is the file, in a private /var/tmp. */
static const char *const path = "/var/tmp/file";
static int device, file, turns[2];

static void answer(const struct fuse_in_header *request, void *body, size_t bytes)
{
    struct fuse_out_header header = {(uint32_t)(sizeof header + bytes), body == NULL ? -ENOSYS : 0, request->unique};
    CHECK(writev(device, (struct iovec[]){{&header, sizeof header}, {body, bytes}}, 2) > 0, "writev");
}

static void serve(uint32_t open_flags)
{
    static uint64_t input[BYTES / 8], data[BYTES / 8];
    struct fuse_init_out version = {.major = 7, .minor = 26, .max_readahead = BYTES, .max_write = PAGE};
    struct fuse_attr_out status = {.attr = {.ino = 1, .size = BYTES, .mode = S_IFREG | 0444, .nlink = 1}};
    struct fuse_open_out opened = {.open_flags = open_flags | FOPEN_KEEP_CACHE};
    struct fuse_in_header *request = (struct fuse_in_header *)input;
    struct fuse_read_in *range = (struct fuse_read_in *)(request + 1);
    while (read(device, input, sizeof input) > 0) {
        if (request->opcode == FUSE_INIT) answer(request, &version, sizeof version);
        else if (request->opcode == FUSE_GETATTR) answer(request, &status, sizeof status);
        else if (request->opcode == FUSE_OPEN) answer(request, &opened, sizeof opened);
        else if (request->opcode != FUSE_READ) answer(request, NULL, 0);
        else if (fork() == 0) {
            CHECK(write(turns[1], "", 1) == 1 && read(turns[1], data, 1) == 0, "the turn");
            fill(data, range->size, SEED + range->offset / 8);
            answer(request, data, range->size);
            break;
        }
    }
    _exit(0);
}

static void mount_file(uint32_t open_flags)
{
    char options[80];
    CHECK(mount("test", "/var/tmp", "tmpfs", 0, NULL) == 0 && close(creat(path, 0600)) == 0, "%s", strerror(errno));
    device = open("/dev/fuse", O_RDWR);
    snprintf(options, sizeof options, "fd=%d,rootmode=100000,user_id=0,group_id=0", device);
    CHECK(mount("test", path, "fuse", 0, options) == 0, "%s", strerror(errno));
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, turns) == 0, "socketpair");
    if (fork() == 0) {
        close(turns[0]);
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        serve(open_flags);
    }
    close(device);
    CHECK(access(path, R_OK) == 0, "the server does not answer");
}

static void evict(void)
{
    char *work = rum_alloc(WORK);
    fill(work, WORK, 1);
    verify(work, WORK, 1);
}

static void *read_file(void *buffer)
{
#ifdef DIRECT
    CHECK(DIRECTLY(pread64, file, buffer, BYTES, 0) == BYTES, "%s", strerror(errno));
#else
    CHECK(pread(file, buffer, BYTES, 0) == BYTES, "%s", strerror(errno));
#endif
    return NULL;
}

static void read_slowly(uint32_t open_flags, int flags)
{
    begin();
    mount_file(open_flags);
    char *buffer = rum_aligned_alloc(PAGE, WORK), turn;
    pthread_t reader;
    file = open(path, O_RDONLY | flags);
    CHECK(pthread_create(&reader, NULL, read_file, buffer) == 0 && read(turns[0], &turn, 1) == 1, "the reader");
    evict();
    CHECK(shutdown(turns[0], SHUT_WR) == 0 && pthread_join(reader, NULL) == 0 && close(file) == 0, "the reader");
    verify(buffer, BYTES, SEED);
    evict();
    for (double end = now_s() + 60; status_mib("RssAnon:") >= WORK >> 20; sched_yield())
        CHECK(now_s() < end, "the memory stays local although the file is closed");
}

static void mounts(void) { mount_file(0); }

static void reads_cached(void) { read_slowly(0, 0); }

static void reads_uncached(void) { read_slowly(FOPEN_DIRECT_IO, 0); }

static void reads_directly(void) { read_slowly(0, O_DIRECT); }

static const struct test tests[] = {
    {"mounts", mounts},
    {"reads_cached", reads_cached},
    {"reads_uncached", reads_uncached},
    {"reads_directly", reads_directly},
};

int main(int argc, char **argv) { return RUN(tests); }
