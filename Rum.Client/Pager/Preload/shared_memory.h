/*
 * A job's shared memory, which userfaultfd cannot take away, as files on a FUSE mount of the job's own. The kernel then
 * evicts it like any file. apps/mount/JobMount.cs serves them.
 */
#ifndef RUM_PRELOAD_SHARED_MEMORY_H
#define RUM_PRELOAD_SHARED_MEMORY_H

#include <stddef.h>

/* A deleted file to map in place of an anonymous shared mapping. Less than 0: the mapping stays local. */
long shared_memory_file(size_t length, int protection, int flags);

/* Gives this process, which has one thread, a mount namespace with such a /dev/shm. Returns NULL, or why not. */
const char *shared_memory_mount(void);

#endif
