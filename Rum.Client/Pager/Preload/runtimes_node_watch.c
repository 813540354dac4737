/*
 * A soft limit for the heaps of Node.js, which V8 would let grow by up to 300% between full collections.
 *
 * A heap grows by mapping memory, on a thread that works for its isolate. That isolate is then asked to interrupt its
 * program, so no pointer to it is kept, and workers are covered too.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdatomic.h>
#include <sys/param.h>

#include "callers.h"
#include "runtimes.h"

enum { LOOK_BYTES = 4 << 20 };

/* V8 collects incrementally under moderate pressure, and stops the program under critical pressure. */
enum { PRESSURE_NONE, PRESSURE_MODERATE, PRESSURE_CRITICAL };

/* A v8::GCType, and the words of v8::HeapStatistics with room to spare. */
enum { MARK_SWEEP_COMPACT = 4, USED_HEAP_SIZE = 4, STATISTICS_WORDS = 64 };

static struct {
    void *(*current_isolate)(void);
    void (*interrupt)(void *isolate, void (*callback)(void *isolate, void *data), void *data);
    void (*get_statistics)(void *isolate, size_t *statistics);
    void (*notify_pressure)(void *isolate, int level);
    void (*call_after)(void *isolate, void (*callback)(void *isolate, int type, int flags), int types);
} v8;

/* 0 unless this is Node.js. */
static size_t least_limit;
static _Atomic size_t limit, mapped;
static atomic_flag follows_collections;

static size_t used_bytes(void *isolate)
{
    size_t statistics[STATISTICS_WORDS] = {0};
    v8.get_statistics(isolate, statistics);
    return statistics[USED_HEAP_SIZE];
}

static void set_limit(void *isolate, int type, int flags)
{
    (void)type, (void)flags;
    size_t live = used_bytes(isolate);
    limit = MAX(least_limit, live + live / 2);
}

/* The limit follows the collections of the first heap that reaches it. Another heap raises it by outgrowing it. */
static void collect_at_limit(void *isolate, void *unused)
{
    (void)unused;
    size_t used = used_bytes(isolate), soft = limit;
    if (used <= soft) return;
    if (!atomic_flag_test_and_set(&follows_collections)) v8.call_after(isolate, set_limit, MARK_SWEEP_COMPACT);
    int has_outgrown = used > soft + soft / 4;
    v8.notify_pressure(isolate, has_outgrown ? PRESSURE_CRITICAL : PRESSURE_MODERATE);
    v8.notify_pressure(isolate, PRESSURE_NONE);
    if (has_outgrown) set_limit(isolate, MARK_SWEEP_COMPACT, 0);
}

void runtimes_note_mapping(size_t bytes, const void *caller)
{
    /* An interrupt allocates, and malloc holds its lock while it maps. */
    if (least_limit == 0 || callers_find(caller) != CALLER_OTHER) return;
    void *isolate = v8.current_isolate();
    if (isolate == NULL || atomic_fetch_add(&mapped, bytes) + bytes < LOOK_BYTES) return;
    mapped = 0;
    int error = errno;
    v8.interrupt(isolate, collect_at_limit, NULL);
    errno = error;
}

static int find(void *function, const char *name) { return (*(void **)function = dlsym(RTLD_DEFAULT, name)) != NULL; }

void runtimes_watch_node(size_t limit_mib)
{
    if (find(&v8.current_isolate, "_ZN2v87Isolate13TryGetCurrentEv")
        && find(&v8.interrupt, "_ZN2v87Isolate16RequestInterruptEPFvPS0_PvES2_")
        && find(&v8.get_statistics, "_ZN2v87Isolate17GetHeapStatisticsEPNS_14HeapStatisticsE")
        && find(&v8.notify_pressure, "_ZN2v87Isolate26MemoryPressureNotificationENS_19MemoryPressureLevelE")
        && find(&v8.call_after, "_ZN2v87Isolate21AddGCEpilogueCallbackEPFvPS0_NS_6GCTypeENS_15GCCallbackFlagsEES2_"))
        limit = least_limit = limit_mib << 20;
}
