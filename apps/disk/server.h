/* rum disk serve: accepts connections, and gives each a thread. */
#ifndef RUM_DISK_SERVER_H
#define RUM_DISK_SERVER_H

#include <stdint.h>

/*
 * Serves a disk until SIGINT or SIGTERM. With port NULL, address is the path of a Unix socket. For the other
 * arguments, see device_open_disk.
 */
void serve_disk(const char *name, uint64_t bytes, unsigned flags, const char *address, const char *port);

#endif
