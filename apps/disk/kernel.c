#include "kernel.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/nbd.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "system.h"

enum { START_TIMEOUT_MS = 30000, START_POLL_MS = 10 };

void kernel_load_driver(void)
{
    pid_t child;
    char *words[] = {"modprobe", "-q", "nbd", NULL};
    if (access("/sys/block/nbd0", F_OK) != 0 && posix_spawnp(&child, words[0], NULL, NULL, words, environ) == 0)
        waitpid(child, NULL, 0);
    if (access("/sys/block/nbd0", F_OK) != 0)
        fail("this kernel has no NBD devices, and 'modprobe nbd' failed; use a kernel with CONFIG_BLK_DEV_NBD");
}

/* The first socket reserves a device: the kernel refuses one from another process with EBUSY. */
static void claim_device(struct attachment *it, int socket)
{
    for (int number = 0;; number++) {
        char in_use[48];
        snprintf(in_use, sizeof in_use, "/sys/block/nbd%d/pid", number);
        if (access(in_use, F_OK) == 0) continue;
        snprintf(it->path, sizeof it->path, "/dev/nbd%d", number);
        it->control = open(it->path, O_RDWR | O_CLOEXEC);
        if (it->control < 0)
            fail("there is no free NBD device (%s: %s); disconnect one, or raise the module's nbds_max", it->path,
                 strerror(errno));
        if (ioctl(it->control, NBD_SET_SOCK, (long)socket) == 0) return;
        if (errno != EBUSY) fail("cannot connect %s: %s; this needs CAP_SYS_ADMIN", it->path, strerror(errno));
        close(it->control);
    }
}

static void *run_client(void *argument)
{
    struct attachment *it = argument;
    ioctl(it->control, NBD_DO_IT);
    return NULL;
}

static void *run_server(void *argument)
{
    struct attachment *it = argument;
    connection_serve(it->connection, it->socket, (struct extensions){0});
    shutdown(it->socket, SHUT_RDWR);
    return NULL;
}

/* NBD_DO_IT returns only at the end. The device gets its size when it has started. */
static void await_start(const struct attachment *it, uint64_t bytes)
{
    uint64_t size = 0;
    for (int waited = 0; ioctl(it->control, BLKGETSIZE64, &size) != 0 || size != bytes; waited += START_POLL_MS) {
        if (waited >= START_TIMEOUT_MS) fail("%s did not start; see dmesg", it->path);
        usleep(START_POLL_MS * 1000);
    }
}

void kernel_attach(struct attachment *it, struct device *device)
{
    int pair[2];
    it->connection = connection_create(device, WINDOW_BYTES);
    if (it->connection == NULL || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
        fail("cannot create the kernel's connection: %s", strerror(errno));
    it->socket = pair[0];
    claim_device(it, pair[1]);
    close(pair[1]);
    /* Without a timeout, requests wait through a failover instead of failing. */
    if (ioctl(it->control, NBD_SET_BLKSIZE, (long)PAGE_BYTES) != 0 ||
        ioctl(it->control, NBD_SET_SIZE_BLOCKS, (long)(device->bytes / PAGE_BYTES)) != 0 ||
        ioctl(it->control, NBD_SET_FLAGS, (long)NBD_FLAG_HAS_FLAGS) != 0 ||
        ioctl(it->control, NBD_SET_TIMEOUT, 0L) != 0)
        fail("cannot configure %s: %s; see dmesg", it->path, strerror(errno));
    int error = start_thread(&it->server, run_server, it);
    if (error == 0) error = start_thread(&it->client, run_client, it);
    if (error != 0) fail("cannot start a thread: %s; raise the limits of this process", strerror(error));
    await_start(it, device->bytes);
}

void kernel_detach(struct attachment *it)
{
    ioctl(it->control, NBD_DISCONNECT);
    shutdown(it->socket, SHUT_RDWR);
    pthread_join(it->client, NULL);
    ioctl(it->control, NBD_CLEAR_SOCK);
    close(it->control);
}
