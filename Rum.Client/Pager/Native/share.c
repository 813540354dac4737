/*
 * A session that holds rum-lua's heap, and that its scripts and modules may use too. It begins with whoever asks first,
 * and lasts as long as the process.
 */
#define _GNU_SOURCE
#include <stdatomic.h>
#include <stdlib.h>

#include "../../../include/rum.h"
#include "entry.h"
#include "shared.h"
#include "share.h"

#define EXPORT __attribute__((visibility("default")))

static atomic_int shared, used;

/*
 * Begins the session, or shares the one that there is; *heap becomes where anonymous memory lies. Returns 0 or an error
 * code.
 */
EXPORT int rum_client_share(struct rum_space *heap)
{
    int error = rum_init(NULL);
    if (error != 0 && error != RUM_ERROR_ALREADY_INITIALIZED) return error;
    atomic_store(&used, error != 0);
    atomic_store(&shared, 1);
    return MANAGED(rum_managed_space(&heap->start, &heap->bytes));
}

int rum_share_begin(void) { return atomic_load(&shared) && atomic_exchange(&used, 1) == 0; }

int rum_share_end(void)
{
    if (!atomic_load(&shared)) return 0;
    if (atomic_exchange(&used, 0) == 1) return 1;
    return -1;
}
