/* The remote memory behind a block device, and the rule that a device that has lost data fails as a whole. */
#ifndef RUM_DISK_DEVICE_H
#define RUM_DISK_DEVICE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "../../include/rum.h"
#include "cipher.h"

enum { PAGE_BYTES = 4096 };

struct device {
    const char *name; /* NULL for swap */
    rum_file *volume;
    uint64_t bytes, token;
    const struct cipher *cipher; /* swap only; requests must then be whole pages */
    atomic_bool failed;          /* never cleared: every request gets an I/O error */
    atomic_llong reported_s;     /* when an error of a single request was last logged */
};

/* The following three exit with a message if they cannot do their work. The flags are rum_alloc_segment's. */

/* Opens a named disk. If bytes is not 0, it creates the disk or requires that size. */
void device_open_disk(struct device *device, const char *name, uint64_t bytes, unsigned flags);

/* Creates an anonymous, encrypted device. */
void device_open_swap(struct device *device, uint64_t bytes, unsigned flags);

/* Makes a disk's present contents valid. False: they already were. */
bool device_accept(const char *name);

/* Records that the disk gets no more writes. Call it when no client can receive a reply any longer. */
void device_stop(struct device *device);

/* Translates the result of an operation to an NBD error. Call it in the thread that received the result. */
uint32_t device_outcome(struct device *device, int error);

#endif
