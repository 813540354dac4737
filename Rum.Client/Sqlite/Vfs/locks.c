#include "locks.h"

#include <sqlite3.h>
#include <stdlib.h>

static void raise_level(struct locks *locks, struct held_locks *held, int level)
{
    if (level == SQLITE_LOCK_SHARED) {
        if (locks->writer != NULL && locks->writer->level >= SQLITE_LOCK_PENDING) return;
        locks->readers++;
        held->level = level;
    } else if (locks->writer == NULL || locks->writer == held) {
        locks->writer = held;
        held->level = level == SQLITE_LOCK_EXCLUSIVE && locks->readers > 1 ? SQLITE_LOCK_PENDING : level;
    }
}

bool locks_raise(struct locks *locks, struct held_locks *held, int level)
{
    pthread_mutex_lock(&locks->gate);
    if (held->level < level) raise_level(locks, held, level);
    pthread_mutex_unlock(&locks->gate);
    return held->level >= level;
}

void locks_lower(struct locks *locks, struct held_locks *held, int level)
{
    if (held->level <= level) return;
    pthread_mutex_lock(&locks->gate);
    if (locks->writer == held) locks->writer = NULL;
    if (level == SQLITE_LOCK_NONE) locks->readers--;
    held->level = level;
    pthread_mutex_unlock(&locks->gate);
}

bool locks_are_free(struct locks *locks)
{
    pthread_mutex_lock(&locks->gate);
    bool are_free = locks->readers == 0;
    pthread_mutex_unlock(&locks->gate);
    return are_free;
}

bool locks_are_reserved(struct locks *locks)
{
    pthread_mutex_lock(&locks->gate);
    bool reserved = locks->writer != NULL;
    pthread_mutex_unlock(&locks->gate);
    return reserved;
}

static bool add_region(struct locks *locks, int bytes)
{
    void **regions = realloc(locks->regions, (size_t)(locks->region_count + 1) * sizeof *regions);
    if (regions == NULL) return false;
    locks->regions = regions;
    regions[locks->region_count] = calloc(1, (size_t)bytes);
    if (regions[locks->region_count] == NULL) return false;
    locks->region_count++;
    return true;
}

void *index_map(struct locks *locks, struct held_locks *held, int region, int bytes, bool extend)
{
    pthread_mutex_lock(&locks->gate);
    locks->index_users += !held->uses_index;
    held->uses_index = true;
    while (extend && locks->region_count <= region) extend = add_region(locks, bytes);
    void *memory = region < locks->region_count ? locks->regions[region] : NULL;
    pthread_mutex_unlock(&locks->gate);
    return memory;
}

void index_unmap(struct locks *locks, struct held_locks *held)
{
    if (!held->uses_index) return;
    index_lock(locks, held, 0, INDEX_LOCKS, SQLITE_SHM_UNLOCK);
    pthread_mutex_lock(&locks->gate);
    held->uses_index = false;
    if (--locks->index_users == 0) {
        while (locks->region_count > 0) free(locks->regions[--locks->region_count]);
        free(locks->regions);
        locks->regions = NULL;
    }
    pthread_mutex_unlock(&locks->gate);
}

static bool is_in_the_way(const struct locks *locks, const struct held_locks *held, unsigned mask, bool exclusive)
{
    if (locks->exclusive & mask & ~held->exclusive) return true;
    for (int i = 0; exclusive && i < INDEX_LOCKS; i++)
        if ((mask >> i & 1) && locks->shared[i] > (int)(held->shared >> i & 1)) return true;
    return false;
}

bool index_lock(struct locks *locks, struct held_locks *held, int first, int count, int flags)
{
    unsigned mask = ((1U << count) - 1) << first, shared = held->shared & ~mask, exclusive = held->exclusive & ~mask;
    pthread_mutex_lock(&locks->gate);
    bool granted = (flags & SQLITE_SHM_UNLOCK) || !is_in_the_way(locks, held, mask, flags & SQLITE_SHM_EXCLUSIVE);
    if (granted) {
        if (flags & SQLITE_SHM_LOCK) *(flags & SQLITE_SHM_EXCLUSIVE ? &exclusive : &shared) |= mask;
        for (int i = 0; i < INDEX_LOCKS; i++) locks->shared[i] += (int)(shared >> i & 1) - (int)(held->shared >> i & 1);
        locks->exclusive = (locks->exclusive & ~held->exclusive) | exclusive;
        held->shared = shared;
        held->exclusive = exclusive;
    }
    pthread_mutex_unlock(&locks->gate);
    return granted;
}
