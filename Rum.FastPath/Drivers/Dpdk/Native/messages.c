/*
 * DPDK's log. By default it goes to the program's stderr stream, from threads that do not have its descriptor: the text
 * would be lost, and the stream would keep the error.
 */
#include <pthread.h>
#include <string.h>

#include "start.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char kept[16384];
static size_t kept_bytes;

/* The first messages name the cause, so later ones are dropped when there are too many. */
static ssize_t keep(void *unused, const char *text, size_t bytes)
{
    (void)unused;
    pthread_mutex_lock(&lock);
    if (bytes <= sizeof kept - kept_bytes) {
        memcpy(kept + kept_bytes, text, bytes);
        kept_bytes += bytes;
    }
    pthread_mutex_unlock(&lock);
    return (ssize_t)bytes;
}

FILE *message_stream(void) { return fopencookie(NULL, "w", (cookie_io_functions_t){ .write = keep }); }

/* Copies the messages that were not taken yet; returns their length. */
EXPORT int rum_dpdk_messages(char *to, int most, int takes)
{
    pthread_mutex_lock(&lock);
    size_t bytes = kept_bytes < (size_t)most ? kept_bytes : (size_t)most;
    memcpy(to, kept, bytes);
    if (takes) kept_bytes = 0;
    pthread_mutex_unlock(&lock);
    return (int)bytes;
}
