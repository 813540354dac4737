/*
 * What the runtime that is linked into librum.so gets instead of its own functions or the C library's, because it is a
 * guest here.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <link.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

#define HIDDEN __attribute__((visibility("hidden")))

/*
 * Two functions without the loader's lock. A program holds that while it opens a library: a constructor in there that
 * calls rum_init, or touches remote memory, waits for threads of ours, and these must not wait for it.
 */

struct at_end {
    struct at_end *next;
    void (*function)(void *);
    void *object;
};

static pthread_key_t ends;

static void run(void *list)
{
    for (struct at_end *end = list, *next; end != NULL; end = next) {
        next = end->next;
        end->function(end->object);
        free(end);
    }
}

__attribute__((constructor)) static void make_key(void) { pthread_key_create(&ends, run); }

/* What a thread does at its end, the last first. The library stays until the process ends, so nobody needs to count. */
HIDDEN int __cxa_thread_atexit_impl(void (*function)(void *), void *object, void *library)
{
    (void)library;
    struct at_end *end = malloc(sizeof *end);
    if (end == NULL) return -1;
    *end = (struct at_end){pthread_getspecific(ends), function, object};
    return pthread_setspecific(ends, end);
}

static int find(struct dl_phdr_info *library, size_t size, void *argument)
{
    (void)size;
    void **search = argument;
    uintptr_t address = (uintptr_t)search[0], first = UINTPTR_MAX;
    int found = 0;
    for (int i = 0; i < library->dlpi_phnum; i++) {
        const ElfW(Phdr) *part = &library->dlpi_phdr[i];
        if (part->p_type != PT_LOAD) continue;
        uintptr_t start = library->dlpi_addr + part->p_vaddr;
        if (start < first) first = start & ~(uintptr_t)4095;
        found |= address - start < part->p_memsz;
    }
    if (found) *(Dl_info *)search[1] = (Dl_info){.dli_fname = library->dlpi_name, .dli_fbase = (void *)first};
    return found;
}

/* The library that an address is in, without the symbol. */
HIDDEN int dladdr(const void *address, Dl_info *info)
{
    const void *search[] = {address, info};
    return dl_iterate_phdr(find, search);
}

/*
 * Random numbers without a file that is kept open (its number may be a file of the program's by now), and without the
 * state of lrand48, which is the program's. Names and types are those of the runtime's minipal/random.h; both must be
 * here, or the linker takes both from there.
 */

HIDDEN int32_t minipal_get_cryptographically_secure_random_bytes(uint8_t *buffer, int32_t bytes)
{
    while (bytes > 0) {
        ssize_t done = getrandom(buffer, (size_t)bytes, 0);
        if (done < 0 && errno != EINTR) return -1;
        if (done > 0) {
            buffer += done;
            bytes -= (int32_t)done;
        }
    }
    return 0;
}

HIDDEN void minipal_get_non_cryptographically_secure_random_bytes(uint8_t *buffer, int32_t bytes)
{
    minipal_get_cryptographically_secure_random_bytes(buffer, bytes);
}
