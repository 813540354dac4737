/*
 * A volume is a whole segment that is read, written and discarded through the rum_file functions. This is the private
 * interface between librum.so and rum-nbd (apps/disk/), which are always shipped together.
 */
#ifndef RUM_NATIVE_VOLUME_H
#define RUM_NATIVE_VOLUME_H

#include "../../../include/rum.h"

struct rum_volume_facts {
    uint64_t bytes;
    uint64_t cluster; /* a hash of the cluster's id and generation */
    uint64_t segment;
    uint64_t token;          /* this writer's */
    uint64_t previous_token; /* the last writer's, or below feature level 2 a recovery's; 0 for a new segment */
    uint64_t may_have_lost_writes; /* 1: it has since returned to a snapshot that may lack that writer's last writes */
};

/*
 * Opens a volume for writing, until rum_end. An empty name creates an anonymous one. A named one that does not exist
 * is created if bytes is not 0. The flags are those of rum_alloc_segment. An existing one must have the copies
 * that they name, and reserved capacity unless they have RUM_SPARSE. The caller keeps within facts->bytes.
 *
 * A page that is written with zeros frees its memory, unless stores_zeros returns nonzero for it. That function may be
 * NULL, is called from any thread, and must not block.
 */
rum_file *rum_client_volume_open(const char *name, uint64_t bytes, unsigned flags, int64_t wait_ms,
                                 int (*stores_zeros)(uint64_t offset), struct rum_volume_facts *facts);

#endif
