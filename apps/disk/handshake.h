/* NBD's fixed newstyle negotiation. */
#ifndef RUM_DISK_HANDSHAKE_H
#define RUM_DISK_HANDSHAKE_H

#include "device.h"
#include "protocol.h"

/* True: the client has selected the device, by its name or as the default export, and transmission begins. */
bool handshake(int socket, const struct device *device, struct extensions *agreed);

#endif
