#define _GNU_SOURCE
#include "remote.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "faults.h"
#include "helper.h"
#include "next.h"
#include "settings.h"

enum { EXIT_NO_SILO = 3, PATH_BYTES = 4096, HIGH = 200 };
enum { NOT_YET, BEGINNING, HERE, ABSENT };

struct remote_space remote_space;

static atomic_int state = NOT_YET;

/* Whether this thread is in librum.so on our behalf, or on its way: what is allocated there is local. */
static __thread int inside __attribute__((tls_model("initial-exec")));

static struct {
    void *(*alloc)(size_t size);
    void *(*aligned_alloc)(size_t alignment, size_t size);
    void *(*calloc)(size_t count, size_t size);
    void *(*realloc)(void *pointer, size_t size);
    size_t (*usable_size)(const void *pointer);
    int (*free)(void *pointer);
    int (*discard)(void *pointer, size_t length);
    int (*madvise)(void *pointer, size_t length, int advice);
    const char *(*last_error)(void);
    int (*configure)(const char *name, const char *value);
    int (*share)(struct remote_space *heap);
    int (*admits)(void);
    int (*hosts)(void);
    void (*stand_apart)(void);
    char *(*figures)(void);
    int64_t (*live)(struct remote_live *to, int64_t room);
} rum;

/*
 * What was freed where librum.so can't be called: at a thread's very end, or from inside a call. The next that can be
 * frees it.
 */
static struct later {
    struct later *next;
    void *pointer;
} *_Atomic later;

static void say(const char *what, const char *why)
{
    char line[2048];
    int bytes = snprintf(line, sizeof line, "rum: %s%s\n", what, why);
    if (bytes >= (int)sizeof line) line[(bytes = sizeof line) - 1] = '\n';
    if (write(STDERR_FILENO, line, (size_t)bytes) < 0) {}
}

/* librum.so: the program's own, if it uses it, else the one beside this library. */
static const char *load(void)
{
    static const struct {
        const char *name;
        void *function;
    } functions[] = {
        {"rum_alloc", &rum.alloc},
        {"rum_aligned_alloc", &rum.aligned_alloc},
        {"rum_calloc", &rum.calloc},
        {"rum_realloc", &rum.realloc},
        {"rum_usable_size", &rum.usable_size},
        {"rum_free", &rum.free},
        {"rum_discard", &rum.discard},
        {"madvise", &rum.madvise},
        {"rum_last_error", &rum.last_error},
        {"rum_client_configure", &rum.configure},
        {"rum_client_share", &rum.share},
        {"rum_client_admits", &rum.admits},
        {"rum_client_hosts", &rum.hosts},
        {"rum_client_stand_apart", &rum.stand_apart},
        {"rum_client_figures", &rum.figures},
        {"rum_client_live", &rum.live},
    };
    char path[PATH_BYTES];
    Dl_info own;
    void *library = dlopen("librum.so", RTLD_NOW | RTLD_NOLOAD);
    if (library == NULL && dladdr(&functions, &own) != 0 && strrchr(own.dli_fname, '/') != NULL) {
        snprintf(path, sizeof path, "%.*slibrum.so", (int)(strrchr(own.dli_fname, '/') + 1 - own.dli_fname),
                 own.dli_fname);
        library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    }
    if (library == NULL) library = dlopen("librum.so", RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) return dlerror();
    for (size_t i = 0; i < sizeof functions / sizeof *functions; i++) {
        void *function = dlsym(library, functions[i].name);
        if (function == NULL) return "the version of librum.so does not match librum-preload.so";
        memcpy(functions[i].function, &function, sizeof function);
    }
    return NULL;
}

static void configure(const char *name, const char *value) { rum.configure(name, value); }

/* Programs may have closed their stderr when they end. */
static int told_to = STDERR_FILENO;

static void tell_figures(void)
{
    inside++;
    char *text = rum.figures();
    if (text != NULL && write(told_to, text, strlen(text)) < 0) {}
    inside--; /* the process ends: nobody needs to know whose allocator the text is from */
}

/* Programs that nobody changed give the kernel any of their memory. */
static const char *refuse(void)
{
    int of_kernel, file = settings.chooses_faults ? -1 : faults_open(&of_kernel);
    if (file < 0) return NULL; /* librum.so says why there is none */
    close(file);
    return of_kernel ? NULL
                     : "userfaultfd is permitted here for user mode only, and system calls (read, write) on remote "
                       "memory would fail. Permit /dev/userfaultfd (setfacl -m u:NAME:rw /dev/userfaultfd), or set "
                       "RUM_FAULT=inline if the program passes no large block to a system call";
}

static void begin(void)
{
    const char *why = refuse();
    if (why == NULL) why = load();
    if (why == NULL) {
        /* Programs are not to stand still where there is no silo; whoever wants to wait says so. */
        rum.configure("RUM_START_TIMEOUT", "1");
        if (settings.maps_under_locks) rum.stand_apart();
        settings_each(configure);
        struct remote_space space = {0, 0};
        if (rum.share(&space) != 0) why = rum.last_error();
        else {
            remote_space.start = space.start;
            __atomic_store_n(&remote_space.bytes, space.bytes, __ATOMIC_RELEASE);
        }
    }
    atomic_store(&state, why == NULL ? HERE : ABSENT);
    if (why != NULL && settings.requires) {
        say("exiting because remote memory is unavailable: ", why);
        _exit(EXIT_NO_SILO);
    }
    if (why != NULL) say("the program falls back to local memory: ", why);
    else if (settings.tells) {
        told_to = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, HIGH);
        atexit(tell_figures);
    }
}

void remote_begin(void)
{
    int not_yet = NOT_YET, error = errno;
    if (inside > 0 || !atomic_compare_exchange_strong(&state, &not_yet, BEGINNING)) return;
    inside++;
    begin();
    inside--;
    errno = error;
}

/* Whether librum.so may be called now. Who gets a 1 calls leave. */
static int enter(void)
{
    if (inside > 0) return 0;
    inside++;
    if (rum.admits()) return 1;
    inside--;
    return 0;
}

static void leave(void) { inside--; }

int remote_is_inside(void) { return inside > 0 || atomic_load(&state) != HERE || rum.hosts(); }

static void free_later(void *pointer)
{
    struct later *one = next()->malloc(sizeof *one);
    if (one == NULL) return;
    one->pointer = pointer;
    one->next = atomic_load(&later);
    while (!atomic_compare_exchange_weak(&later, &one->next, one)) {}
}

static void free_those(void)
{
    for (struct later *one = atomic_exchange(&later, NULL), *rest; one != NULL; one = rest) {
        rest = one->next;
        rum.free(one->pointer);
        next()->free(one);
    }
}

void *remote_alloc(size_t size, size_t alignment, int zeros)
{
    static atomic_int told;
    if (atomic_load_explicit(&state, memory_order_acquire) != HERE) remote_begin();
    if (atomic_load_explicit(&state, memory_order_acquire) != HERE) return NULL;
    int error = errno;
    if (!enter()) return NULL;
    if (atomic_load_explicit(&later, memory_order_relaxed) != NULL) free_those();
    void *pointer = alignment > 0 ? rum.aligned_alloc(alignment, size) : zeros ? rum.calloc(1, size) : rum.alloc(size);
    if (pointer == NULL && !atomic_exchange(&told, 1))
        say("a remote allocation failed; using local memory for those that fail: ", rum.last_error());
    leave();
    errno = error;
    return pointer;
}

void *remote_realloc(void *pointer, size_t size)
{
    int error = errno;
    if (!enter()) return NULL;
    void *moved = rum.realloc(pointer, size);
    leave();
    errno = error;
    return moved;
}

size_t remote_usable_size(void *pointer)
{
    int error = errno;
    if (!enter()) return 0;
    size_t bytes = rum.usable_size(pointer);
    leave();
    errno = error;
    return bytes;
}

void remote_free(void *pointer)
{
    int error = errno;
    if (enter()) {
        rum.free(pointer);
        leave();
    } else free_later(pointer);
    errno = error;
}

uintptr_t remote_base(void) { return remote_space.start; }

struct remote_live *remote_live(size_t *count)
{
    enum { SPARE = 64 };
    struct remote_live *live = NULL;
    int64_t room = 0, there = 0;
    *count = 0;
    if (atomic_load(&state) != HERE || !enter()) return NULL;
    while ((there = rum.live(live, room)) > room) {
        room = there + SPARE;
        next()->free(live);
        live = next()->malloc((size_t)room * sizeof *live);
        if (live == NULL) room = there = 0;
        if (live == NULL) break;
    }
    leave();
    *count = (size_t)there;
    return live;
}

int remote_is_allocated(const void *start, size_t length)
{
    size_t count;
    int found = 0;
    struct remote_live *live = remote_live(&count);
    for (size_t i = 0; i < count && !found; i++)
        found = (uintptr_t)start >= live[i].start && (uintptr_t)start + length <= live[i].start + live[i].bytes;
    next()->free(live);
    return found;
}

void *kernel_mmap(void *address, size_t length, int protection, int flags, int file, off_t offset)
{
    return (void *)syscall(SYS_mmap, address, length, protection, flags, file, offset);
}

void remote_forget(void)
{
    if (atomic_load(&state) == NOT_YET) return;
    atomic_store(&state, ABSENT);
    helper_forget();
    atomic_store(&later, NULL);
    remote_space.bytes = 0;
}

int remote_discard(void *pointer, size_t length)
{
    if (!enter()) return -1;
    int failed = rum.discard(pointer, length);
    leave();
    return failed;
}

int remote_madvise(void *pointer, size_t length, int advice)
{
    if (!enter()) return (int)syscall(SYS_madvise, pointer, length, advice);
    int result = rum.madvise(pointer, length, advice);
    leave();
    return result;
}
