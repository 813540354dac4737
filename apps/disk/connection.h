/* NBD's transmission phase: one thread starts a connection's requests, and sends the replies in the same order. */
#ifndef RUM_DISK_CONNECTION_H
#define RUM_DISK_CONNECTION_H

#include "device.h"
#include "protocol.h"

/* The payload that a connection has in flight, unless it is a single larger request. */
enum { WINDOW_BYTES = 4 << 20 };

struct connection;

/*
 * Allocates all that a connection needs; NULL with errno if that fails. payload_max is at least WINDOW_BYTES. The
 * result is reused and never freed, because a completion may still touch it after its reply was sent.
 */
struct connection *connection_create(struct device *device, uint32_t payload_max);

/* Serves a socket until the client disconnects and all its requests have completed. */
void connection_serve(struct connection *connection, int socket, struct extensions agreed);

#endif
