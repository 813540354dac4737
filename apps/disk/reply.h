/* The encoding of replies that need NBD's structured form. */
#ifndef RUM_DISK_REPLY_H
#define RUM_DISK_REPLY_H

#include <stddef.h>

#include "protocol.h"

enum { BLOCK_STATUS_BYTES_MAX = 4096 };

/* Writes the descriptors that answer a block status request, and returns their size. They may cover only its start. */
uint32_t reply_block_status(const struct request_header *request, void *to);

/* Writes the header of the only chunk that answers a read or a block status request, and returns its size. */
size_t reply_structured(const struct request_header *request, uint32_t error, uint32_t payload_bytes,
                        struct structured_header *to);

#endif
