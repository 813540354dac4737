/*
 * A process exits when the last of its own threads has ended, so glibc must not count those of this library. The
 * linker sends all the library's calls of pthread_create here, also those of the .NET runtime.
 */
#define _GNU_SOURCE
#include "thread_count.h"

#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

struct start {
    void *(*function)(void *);
    void *argument;
};

int __real_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*function)(void *),
                          void *argument);

static _Atomic unsigned *count;

/*
 * glibc exports the count for debuggers. The lookup takes the loader's lock, so it happens only here: a program may
 * hold that lock while it waits for a thread of this library to start another. It precedes the other constructors.
 */
__attribute__((constructor(101))) static void find_count(void) { count = dlsym(RTLD_DEFAULT, "__nptl_nthreads"); }

int rum_last_thread_has_ended(void) { return count != NULL && *count == 0; }

static void *run(void *argument)
{
    struct start start = *(struct start *)argument;
    free(argument);
    void *result = start.function(start.argument);
    /* glibc counts the thread out next. If the process is exiting already, that must not reach 0 again. */
    if ((*count)++ == 0) ++*count;
    return result;
}

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*function)(void *),
                          void *argument)
{
    if (count == NULL) return __real_pthread_create(thread, attributes, function, argument);
    struct start *start = malloc(sizeof *start);
    if (start == NULL) return EAGAIN;
    *start = (struct start){function, argument};
    int exiting = *count == 0, error = __real_pthread_create(thread, attributes, run, start);
    if (error != 0) free(start);
    else if (--*count == 0 && !exiting) exit(0);
    return error;
}
