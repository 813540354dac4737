/*
 * The locks of a database (sqlite.org/lockingv3.html) and the index of its write-ahead log (sqlite.org/walformat.html).
 * One process at a time has the directory, so both are plain memory. Any thread may call these.
 */
#ifndef RUM_SQLITE_LOCKS_H
#define RUM_SQLITE_LOCKS_H

#include <pthread.h>
#include <stdbool.h>

enum { INDEX_LOCKS = 8 };

/* What one connection holds. The index locks have a bit each. */
struct held_locks {
    int level;
    unsigned shared, exclusive;
    bool uses_index;
};

struct locks {
    pthread_mutex_t gate;
    int readers;
    const struct held_locks *writer; /* the one above SQLITE_LOCK_SHARED, which is a reader too */
    int shared[INDEX_LOCKS];
    unsigned exclusive;
    int index_users, region_count;
    void **regions;
};

/* False: another connection is in the way. */
bool locks_raise(struct locks *locks, struct held_locks *held, int level);
void locks_lower(struct locks *locks, struct held_locks *held, int level);
bool locks_are_free(struct locks *locks);
bool locks_are_reserved(struct locks *locks);

/* NULL: the region does not exist and was not to be made, or there is no memory. */
void *index_map(struct locks *locks, struct held_locks *held, int region, int bytes, bool extend);
void index_unmap(struct locks *locks, struct held_locks *held);

/* The arguments of xShmLock. False: another connection is in the way. */
bool index_lock(struct locks *locks, struct held_locks *held, int first, int count, int flags);

#endif
