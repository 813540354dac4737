/* Messages, threads and whole transfers on blocking sockets. */
#ifndef RUM_DISK_SYSTEM_H
#define RUM_DISK_SYSTEM_H

#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/uio.h>

/* Prints one line to stderr, without allocating. */
void say(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* The same, and exits with 1. */
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Blocks the signals that stop a server, in this thread and all later ones, and returns them. */
sigset_t block_stop_signals(void);

/* Starts a thread with a small stack, because a swap server locks all of it. Returns 0 or an errno. */
int start_thread(pthread_t *thread, void *(*run)(void *), void *argument);

/* These return false if the connection was closed or failed. send_parts changes the parts. */
bool receive_all(int socket, void *to, size_t length);
bool receive_and_drop(int socket, size_t length);
bool send_parts(int socket, struct iovec *parts, size_t count);

#endif
