/*
 * Runtimes that size their heaps by local memory are given a larger limit. Each gets it as it starts, when the user's
 * settings from all sources are visible. Variables for the whole job would override some of those settings, reach
 * children that are not paged, and make the JVM print a notice.
 */
#ifndef RUM_PRELOAD_RUNTIMES_H
#define RUM_PRELOAD_RUNTIMES_H

#include <link.h>
#include <stddef.h>

enum { JNI_1_2 = 0x10002 };

/* In MiB. */
struct heap_sizes {
    size_t machine;
    size_t seen;  /* by the runtime: the machine's memory or the cgroup's hard limit, whichever is less */
    size_t local; /* what the pager keeps to, which may be less still */
    size_t heap;  /* the new limit */
};

/* Called before main, in a process that can be paged. */
void runtimes_begin(void);

/* Called for each library before its constructors. */
void runtimes_add_library(const struct dl_phdr_info *library);

/* Returns 0 if the runtime is to keep its defaults. */
int runtimes_measure(struct heap_sizes *sizes);

/* A file's contents with spaces in place of zero bytes, for the caller to free; NULL if it cannot be read. */
char *runtimes_read(const char *path);

/* Whether a text, which may be NULL, contains one of the words. The list ends with NULL. */
int runtimes_mentions(const char *text, const char *const words[]);

/* Each takes the function that starts the runtime, and returns a wrapper. A second copy of the runtime gets none. */
void *runtimes_wrap_dotnet(void *initialize);
void *runtimes_wrap_java(void *create);

/* Starts a thread that asks for a full collection at a limit, which then rises with the live data. */
void runtimes_watch_java(void *machine, void *jni, size_t limit_mib, size_t young_mib);

/* The same for Node.js, which needs no thread. It is told of the writable memory that the C library's callers map. */
void runtimes_watch_node(size_t limit_mib);
void runtimes_note_mapping(size_t bytes, const void *caller);

/* Removes the variable that a .NET parent was given. */
void runtimes_forget_dotnet(void);

void runtimes_size_node(void);
void runtimes_size_dask(void);

#endif
