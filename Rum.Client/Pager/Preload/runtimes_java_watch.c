/*
 * A soft limit for the Java heap. Only ZGC and Shenandoah have one of their own. The other collectors, depending on
 * their version, fill the hard limit with garbage before their first full collection.
 */
#define _GNU_SOURCE
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <sys/param.h>
#include <unistd.h>

#include "runtimes.h"

/* Indexes in the function tables of JNIEnv and JavaVM, as the JNI specification fixes them. */
enum {
    FIND_CLASS = 6,
    EXCEPTION_CLEAR = 17,
    NEW_GLOBAL_REF = 21,
    GET_METHOD_ID = 33,
    CALL_OBJECT_METHOD_A = 36,
    CALL_LONG_METHOD_A = 54,
    CALL_VOID_METHOD_A = 63,
    GET_STATIC_METHOD_ID = 113,
    CALL_STATIC_OBJECT_METHOD_A = 116,
    ATTACH_AS_DAEMON = 7,
};

/* The next look comes before a heap that grows at this rate has reached its limit. */
enum { GROWTH_BYTES_PER_US = 2000, PAUSE_US_MIN = 20000, PAUSE_US_MAX = 500000 };

/* On x86-64 this type fits all of those functions. */
typedef void *function(void *, const void *, const void *, const void *);

static struct {
    void *machine, *group;
    int64_t limit, young;
    sem_t attached;
} watch;

/* Returns NULL if the target is NULL or the call throws. */
static void *call(void *jni, int index, const void *target, const void *first, const void *second)
{
    function **table = *(function ***)jni;
    void *result = target == NULL ? NULL : table[index](jni, target, first, second);
    table[EXCEPTION_CLEAR](jni, NULL, NULL, NULL);
    return result;
}

/* Calls a method without parameters that returns an object. Its receiver may be its class. */
static void *get(void *jni, void *class, void *receiver, const char *name, const char *type)
{
    void *method = call(jni, receiver == class ? GET_STATIC_METHOD_ID : GET_METHOD_ID, class, name, type);
    return call(jni, receiver == class ? CALL_STATIC_OBJECT_METHOD_A : CALL_OBJECT_METHOD_A, receiver, method, NULL);
}

static void *collect_at_limit(void *unused)
{
    struct {
        int version;
        const char *name;
        void *group;
    } thread = {JNI_1_2, "rum-heap", watch.group};
    void *jni = NULL;
    (*(function ***)watch.machine)[ATTACH_AS_DAEMON](watch.machine, &jni, &thread, NULL);
    sem_post(&watch.attached);
    if (jni == NULL) return unused;
    void *class = call(jni, FIND_CLASS, "java/lang/Runtime", NULL, NULL);
    void *runtime = get(jni, class, class, "getRuntime", "()Ljava/lang/Runtime;");
    void *total = call(jni, GET_METHOD_ID, class, "totalMemory", "()J");
    void *spare = call(jni, GET_METHOD_ID, class, "freeMemory", "()J");
    void *collect = call(jni, GET_METHOD_ID, class, "gc", "()V");
    int64_t limit = watch.limit;
    for (int has_collected = 0;;) {
        int64_t used = (int64_t)call(jni, CALL_LONG_METHOD_A, runtime, total, NULL);
        used -= (int64_t)call(jni, CALL_LONG_METHOD_A, runtime, spare, NULL);
        if (has_collected) limit = MAX(watch.limit, used + used / 2 + watch.young);
        has_collected = used > limit;
        if (has_collected) call(jni, CALL_VOID_METHOD_A, runtime, collect, NULL);
        else usleep(MAX(PAUSE_US_MIN, MIN((limit - used) / GROWTH_BYTES_PER_US, PAUSE_US_MAX)));
    }
}

void runtimes_watch_java(void *machine, void *jni, size_t limit_mib, size_t young_mib)
{
    /* The thread joins the JVM's own group, because programs count the threads of theirs. */
    void *threads = call(jni, FIND_CLASS, "java/lang/Thread", NULL, NULL);
    void *groups = call(jni, FIND_CLASS, "java/lang/ThreadGroup", NULL, NULL);
    void *current = get(jni, threads, threads, "currentThread", "()Ljava/lang/Thread;");
    void *group = get(jni, threads, current, "getThreadGroup", "()Ljava/lang/ThreadGroup;");
    void *parent = get(jni, groups, group, "getParent", "()Ljava/lang/ThreadGroup;");
    watch.group = call(jni, NEW_GLOBAL_REF, parent, NULL, NULL);
    watch.machine = machine;
    watch.limit = (int64_t)limit_mib << 20;
    watch.young = (int64_t)young_mib << 20;
    pthread_t thread;
    if (sem_init(&watch.attached, 0, 0) != 0 || pthread_create(&thread, NULL, collect_at_limit, NULL) != 0) return;
    pthread_detach(thread);
    /* A JVM that is shutting down cannot take a new thread. */
    while (sem_wait(&watch.attached) != 0) continue;
}
