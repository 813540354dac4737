/* Calls that leave the kernel with a reference to remote memory, or a pin on it, while its pages are evicted. */
#include "check.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/io_uring.h>
#include <netinet/in.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>

enum { BYTES = 64 << 10, WORK = 24 << 20, HUGE_PAGE = 2 << 20, ADVICE_COLLAPSE = 25, UNSUPPORTED = 77 };

/* Under rum run, ordinary memory is paged, and only using other memory evicts it. */
#ifdef WITHOUT_LIBRUM
#define begin()
#define finish()
#define rum_alloc malloc
#define rum_aligned_alloc aligned_alloc
#define rum_pin(start, bytes) 0
#define rum_flush(start, bytes) 0
#define rum_flush_cache() 0
#endif

static char *buffer, *work;
static char local[BYTES] __attribute__((aligned(PAGE)));

static void require(int has, const char *what)
{
    if (has) return;
    printf("this machine has no %s: %s\n", what, strerror(errno));
    exit(UNSUPPORTED);
}

static void prepare(void)
{
    begin();
    buffer = rum_aligned_alloc(HUGE_PAGE, HUGE_PAGE);
    work = rum_alloc(WORK);
    CHECK(buffer != NULL && work != NULL, "rum_alloc");
    fill(buffer, HUGE_PAGE, 1);
}

static void pin_if_promised(void)
{
    if (getenv("RUM_DMA") != NULL) CHECK(rum_pin(buffer, BYTES) == 0, "rum_pin");
}

/* Pages leave both changed and unchanged, and the cache is then filled with new and with fetched ones. */
static void evict(void)
{
    fill(work, WORK, 1000000);
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    verify(work, WORK, 1000000);
}

static void receive(int from, ssize_t bytes, uint64_t seed)
{
    CHECK(bytes >= PAGE, "%zd bytes were sent: %s", bytes, strerror(errno));
    for (ssize_t done = 0, count; done < bytes; done += count) {
        count = read(from, local + done, (size_t)(bytes - done));
        CHECK(count > 0, "read: %s", strerror(errno));
    }
    verify(local, (size_t)bytes / 8 * 8, seed);
}

static void splices(void)
{
    int ends[2];
    prepare();
    CHECK(pipe(ends) == 0 && rum_flush(buffer, BYTES / 2) == 0, "pipe");
    ssize_t sent = vmsplice(ends[1], &(struct iovec){buffer, BYTES}, 1, SPLICE_F_NONBLOCK);
    evict();
    receive(ends[0], sent, 1);
    finish();
}

/* Loopback copies what it delivers, so the receiver's window is small and the rest waits at the sender. */
static void sends_without_a_copy(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof at;
    int listener = socket(AF_INET, SOCK_STREAM, 0), sender = socket(AF_INET, SOCK_STREAM, 0);
    require(setsockopt(sender, SOL_SOCKET, SO_ZEROCOPY, &(int){1}, sizeof(int)) == 0, "SO_ZEROCOPY");
    CHECK(setsockopt(sender, SOL_SOCKET, SO_SNDBUF, &(int){2 * BYTES}, sizeof(int)) == 0, "SO_SNDBUF");
    CHECK(setsockopt(listener, SOL_SOCKET, SO_RCVBUF, &(int){2 * PAGE}, sizeof(int)) == 0, "SO_RCVBUF");
    CHECK(bind(listener, (struct sockaddr *)&at, size) == 0 && listen(listener, 1) == 0, "listen");
    CHECK(getsockname(listener, (struct sockaddr *)&at, &size) == 0, "getsockname");
    CHECK(connect(sender, (struct sockaddr *)&at, size) == 0, "connect");
    prepare();
    ssize_t sent = send(sender, buffer, BYTES, MSG_DONTWAIT | MSG_ZEROCOPY);
    evict();
    receive(accept(listener, NULL, NULL), sent, 1);
    finish();
}

/* The ring has one entry, whose index is always 0. */
static void transfer_fixed(int ring, const struct io_uring_params *layout, int operation, int file)
{
    char *queues = mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, ring, IORING_OFF_SQ_RING);
    struct io_uring_sqe *entry = mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, ring, IORING_OFF_SQES);
    CHECK(queues != MAP_FAILED && entry != MAP_FAILED, "mmap");
    *entry = (struct io_uring_sqe){.opcode = (uint8_t)operation, .fd = file, .addr = (uintptr_t)buffer, .len = BYTES};
    ++*(unsigned *)(queues + layout->sq_off.tail);
    CHECK(syscall(SYS_io_uring_enter, ring, 1, 1, IORING_ENTER_GETEVENTS, NULL, 0) == 1, "%s", strerror(errno));
    unsigned head = (*(unsigned *)(queues + layout->cq_off.head))++;
    int result = ((struct io_uring_cqe *)(queues + layout->cq_off.cqes))[head % layout->cq_entries].res;
    CHECK(result == BYTES, "operation %d returned %d", operation, result);
}

static void use_registered_buffer(int protection)
{
    struct io_uring_params layout = {0};
    struct iovec range = {buffer, BYTES};
    int ring = (int)syscall(SYS_io_uring_setup, 1, &layout), file = memfd_create("data", 0);
    require(ring >= 0, "io_uring");
    pin_if_promised();
    CHECK(syscall(SYS_io_uring_register, ring, IORING_REGISTER_BUFFERS, &range, 1) == 0, "%s", strerror(errno));
    CHECK(mprotect(buffer, BYTES, protection) == 0, "%s", strerror(errno));
    evict();
    CHECK(mprotect(buffer, BYTES, PROT_READ | PROT_WRITE) == 0, "%s", strerror(errno));
    fill(buffer, BYTES, 2);
    transfer_fixed(ring, &layout, IORING_OP_WRITE_FIXED, file);
    receive(file, BYTES, 2);
    fill(buffer, BYTES, 3);
    evict();
    transfer_fixed(ring, &layout, IORING_OP_READ_FIXED, file);
    CHECK(syscall(SYS_io_uring_register, ring, IORING_UNREGISTER_BUFFERS, NULL, 0) == 0, "%s", strerror(errno));
    evict();
    verify(buffer, BYTES, 2);
    finish();
}

static void registers_a_buffer(void)
{
    prepare();
    use_registered_buffer(PROT_READ | PROT_WRITE);
}

/* The kernel moves no page that is read-only. */
static void protects_a_registered_buffer(void)
{
    prepare();
    use_registered_buffer(PROT_READ);
}

static void *register_alone(void *main_thread)
{
    CHECK(pthread_join(*(pthread_t *)main_thread, NULL) == 0, "pthread_join");
    use_registered_buffer(PROT_READ | PROT_WRITE);
    puts("ok outlives_its_main_thread");
    exit(0);
}

/* /proc/self then shows neither descriptors nor pins. */
static void outlives_its_main_thread(void)
{
    static pthread_t self, other;
    prepare();
    self = pthread_self();
    CHECK(pthread_create(&other, NULL, register_alone, &self) == 0, "pthread_create");
    pthread_exit(NULL);
}

/* It ends before the pin if there is a huge page, on which a move could hang. */
static void gets_no_huge_pages(void)
{
    prepare();
    CHECK(madvise(buffer, HUGE_PAGE, MADV_HUGEPAGE) == 0, "%s", strerror(errno));
    CHECK(madvise(buffer, HUGE_PAGE, ADVICE_COLLAPSE) != 0 && errno == EINVAL, "huge pages are permitted");
    use_registered_buffer(PROT_READ | PROT_WRITE);
}

static void transfer_direct(aio_context_t context, int operation, int file)
{
    struct iocb request = {.aio_lio_opcode = (uint16_t)operation,
                           .aio_fildes = (uint32_t)file,
                           .aio_buf = (uintptr_t)buffer,
                           .aio_nbytes = BYTES};
    struct io_event event;
    CHECK(syscall(SYS_io_submit, context, 1, &(struct iocb *){&request}) == 1, "%s", strerror(errno));
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    fill(work, BYTES, 0);
    CHECK(syscall(SYS_io_getevents, context, 1, 1, &event, NULL) == 1 && event.res == BYTES, "the transfer failed");
}

static void transfers_directly(void)
{
    aio_context_t context = 0;
    int file = open("/var/tmp", O_TMPFILE | O_RDWR | O_DIRECT, 0600);
    require(file >= 0 && syscall(SYS_io_setup, 1, &context) == 0, "O_DIRECT with AIO");
    prepare();
    for (uint64_t round = 1; round <= 100; round++) {
        fill(buffer, BYTES, round);
        transfer_direct(context, IOCB_CMD_PWRITE, file);
        CHECK(lseek(file, 0, SEEK_SET) == 0, "lseek");
        receive(file, BYTES, round);
    }
    pin_if_promised();
    for (uint64_t round = 1; round <= 100; round++) {
        fill(local, BYTES, round);
        CHECK(pwrite(file, local, BYTES, 0) == BYTES, "%s", strerror(errno));
        transfer_direct(context, IOCB_CMD_PREAD, file);
        verify(buffer, BYTES, round);
    }
    finish();
}

static const struct test tests[] = {
    {"splices", splices},
    {"sends_without_a_copy", sends_without_a_copy},
    {"registers_a_buffer", registers_a_buffer},
    {"protects_a_registered_buffer", protects_a_registered_buffer},
    {"outlives_its_main_thread", outlives_its_main_thread},
    {"gets_no_huge_pages", gets_no_huge_pages},
    {"transfers_directly", transfers_directly},
};

int main(int argc, char **argv) { return RUN(tests); }
