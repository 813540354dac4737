/*
 * A volume is a whole segment that is read, written and discarded through the rum_file functions. This is the private
 * interface between librum.so and rum-nbd (disk/), which are always shipped together.
 */
#ifndef RUM_NATIVE_VOLUME_H
#define RUM_NATIVE_VOLUME_H

#include "../../include/rum.h"

struct rum_volume_facts {
    uint64_t bytes;
    uint64_t cluster; /* a hash of the cluster's id and generation */
    uint64_t segment;
    uint64_t token;          /* this writer's */
    uint64_t previous_token; /* the last writer's, or the one that a recovery issued since; 0 for a new segment */
};

/*
 * Opens a volume for writing, until rum_end. An empty name creates an anonymous one. A named one that does not exist
 * is created if bytes is not 0. The flags are those of rum_alloc_segment. An existing one must have the copies
 * that they name, and reserved capacity unless they have RUM_SPARSE. The caller keeps within facts->bytes.
 */
rum_file *rum_client_volume_open(const char *name, uint64_t bytes, unsigned flags, int64_t wait_ms,
                                 struct rum_volume_facts *facts);

#endif
