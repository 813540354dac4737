#include "system.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { STACK_BYTES = 512 << 10 };

static void say_list(const char *format, va_list arguments)
{
    char line[900] = "rum: "; /* below the limit of /dev/kmsg */
    size_t length = strlen(line);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): both callers start the list. */
    vsnprintf(line + length, sizeof line - length, format, arguments);
    length = strlen(line);
    line[length] = '\n';
    (void)!write(STDERR_FILENO, line, length + 1);
}

void say(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say_list(format, arguments);
    va_end(arguments);
}

void fail(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say_list(format, arguments);
    va_end(arguments);
    exit(1);
}

sigset_t block_stop_signals(void)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &signals, NULL);
    return signals;
}

int start_thread(pthread_t *thread, void *(*run)(void *), void *argument)
{
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, STACK_BYTES);
    int error = pthread_create(thread, &attributes, run, argument);
    pthread_attr_destroy(&attributes);
    return error;
}

bool receive_all(int socket, void *to, size_t length)
{
    for (size_t done = 0; done < length;) {
        ssize_t got = recv(socket, (char *)to + done, length - done, MSG_WAITALL);
        if (got < 0 && errno == EINTR) continue;
        if (got <= 0) return false;
        done += (size_t)got;
    }
    return true;
}

bool receive_and_drop(int socket, size_t length)
{
    char scratch[16 << 10];
    while (length > 0) {
        size_t part = length < sizeof scratch ? length : sizeof scratch;
        if (!receive_all(socket, scratch, part)) return false;
        length -= part;
    }
    return true;
}

bool send_parts(int socket, struct iovec *parts, size_t count)
{
    while (count > 0) {
        ssize_t result = sendmsg(socket, &(struct msghdr){.msg_iov = parts, .msg_iovlen = count}, MSG_NOSIGNAL);
        if (result < 0 && errno == EINTR) continue;
        if (result < 0) return false;
        size_t sent = (size_t)result;
        for (; count > 0 && sent >= parts->iov_len; parts++, count--) sent -= parts->iov_len;
        if (count > 0) *parts = (struct iovec){(char *)parts->iov_base + sent, parts->iov_len - sent};
    }
    return true;
}
