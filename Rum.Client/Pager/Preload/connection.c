#define _GNU_SOURCE
#include "connection.h"

#include <poll.h>
#include <string.h>

#include "helper.h"
#include "kernel.h"
#include "settings.h"

enum { END_WAIT_MS = 3000 };

static struct helper pager;

static void choose_address(void) { helper_name(&pager, "rum-run/"); }

/* This library is also the pager's program (pager_main.c). The loader runs it, so it needs no execute permission. */
static int become_pager(void *listener)
{
    char *words[] = {"rum-pager", (char *)settings.path, NULL};
    helper_detach(*(int *)listener, 0);
    KERNEL(execve, "/lib64/ld-linux-x86-64.so.2", words, settings.environment);
    return 1;
}

int connection_reopen(void) { return helper_connect(&pager); }

int connection_open(void)
{
    choose_address();
    return helper_open(&pager, become_pager);
}

long connection_send(int socket, uint32_t kind, uint64_t argument, const int *files, int count)
{
    struct message content = {PROTOCOL_VERSION, kind, argument};
    struct iovec part = {&content, sizeof content};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(FILES * sizeof(int))];
    } passed = {.bytes = {0}};
    if (count > 0) {
        size_t bytes = (size_t)count * sizeof(int);
        passed.header =
            (struct cmsghdr){.cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS, .cmsg_len = CMSG_LEN(bytes)};
        memcpy(CMSG_DATA(&passed.header), files, bytes);
        message.msg_control = passed.bytes;
        message.msg_controllen = CMSG_SPACE(bytes);
    }
    return KERNEL(sendmsg, socket, &message, MSG_NOSIGNAL);
}

int connection_receive(int socket, struct reply *reply)
{
    long bytes;
    do bytes = KERNEL(read, socket, reply, sizeof *reply - 1);
    while (bytes == -EINTR);
    if (bytes < (long)sizeof reply->refused) return 0;
    ((char *)reply)[bytes] = 0;
    return 1;
}

int connection_ask(uint32_t kind, uint64_t argument, struct reply *reply)
{
    if (pager.address_bytes == 0) choose_address();
    int socket = connection_reopen();
    if (socket < 0) return 0;
    connection_send(socket, kind, argument, NULL, 0);
    int answered = connection_receive(socket, reply);
    KERNEL(close, socket);
    return answered;
}

/* The socket stays open: its closing tells the pager that the process has exited. */
void connection_end(uint64_t secret)
{
    /* Not on the stack, which may be paged. */
    static struct pollfd answer = {.events = POLLIN};
    if (pager.address_bytes == 0) choose_address();
    answer.fd = connection_reopen();
    if (answer.fd >= 0 && connection_send(answer.fd, MESSAGE_END, secret, NULL, 0) > 0)
        KERNEL(poll, &answer, 1, END_WAIT_MS);
}
