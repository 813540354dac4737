/* Attaches a device to the kernel's NBD client, over a socket pair that no other process can reach. */
#ifndef RUM_DISK_KERNEL_H
#define RUM_DISK_KERNEL_H

#include <pthread.h>

#include "connection.h"

struct attachment {
    char path[32]; /* /dev/nbdN */
    int control, socket;
    struct connection *connection;
    pthread_t client, server;
};

/* These two exit with a message if they fail. */
void kernel_load_driver(void);
void kernel_attach(struct attachment *attachment, struct device *device);

void kernel_detach(struct attachment *attachment);

#endif
