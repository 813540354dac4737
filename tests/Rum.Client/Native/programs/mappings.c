// Runs a seeded sequence of memory calls in several threads and forked processes, and prints a transcript that depends
// on neither addresses nor scheduling: runs with and without RUM must print the same. A model of every page stops the
// program at the first wrong byte or result. Temporary files go to $TMPDIR, by default /var/tmp.
// With -DDIRECT, the calls that replace, discard or move memory bypass the C library and every hook of RUM; forks.c has
// the ways to copy a process. -DSTATIC is for static linking.
// usage: mappings SEED [STEPS]   STEPS is per thread. Exit codes: 0 right, 1 wrong, 2 usage.
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/uio.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#include "direct.h"

#ifdef DIRECT
// Every second mapping is left to the C library, because the pager takes a while to find the others.
static _Thread_local unsigned mappings_made;
#define mmap(...) (mappings_made++ % 2 ? (void *)DIRECTLY(mmap, __VA_ARGS__) : mmap(__VA_ARGS__))
#define mremap(...) ((void *)DIRECTLY(mremap, __VA_ARGS__))
#define munmap(...) DIRECTLY(munmap, __VA_ARGS__)
#define mprotect(...) DIRECTLY(mprotect, __VA_ARGS__)
#define madvise(...) direct_advice(__VA_ARGS__)
#define shmat(...) ((void *)DIRECTLY(shmat, __VA_ARGS__))
#define shmdt(...) DIRECTLY(shmdt, __VA_ARGS__)

// Since Linux 6.13, process_madvise takes any advice for the caller's own process.
static long direct_advice(void *start, size_t bytes, int advice) {
    static _Thread_local unsigned calls;
    long process = calls++ % 2 && bytes > 0 ? DIRECTLY(pidfd_open, getpid(), 0) : -1;
    long advised = process < 0 ? -1 : DIRECTLY(process_madvise, process, (&(struct iovec){start, bytes}), 1, advice);
    if (process >= 0) close((int)process);
    return advised == (long)bytes ? 0 : DIRECTLY(madvise, start, bytes, advice);
}
#endif

// A static program keeps priority inheritance, which fails on a remote page.
#ifdef STATIC
#define PRIVATE_PROTOCOL PTHREAD_PRIO_NONE
#else
#define PRIVATE_PROTOCOL PTHREAD_PRIO_INHERIT
#endif

#define PAGE ((size_t)4096)
#define WORDS (PAGE / sizeof(uint64_t))
#define READ_WRITE (PROT_READ | PROT_WRITE)
#define ANONYMOUS (MAP_PRIVATE | MAP_ANONYMOUS)
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
// Far below the addresses that the kernel chooses, so that nothing else is mapped into a window's holes.
#define WINDOWS_ADDRESS ((uintptr_t)0x200000000000)

enum {
    THREADS = 4,
    CHILDREN = 2,                  // of each thread; each child forks one grandchild
    FAMILY = 1 + 2 * CHILDREN,     // a thread and its descendants
    WINDOW_PAGES = 3072,
    STATIC_PAGES = 512,
    RANGE_PAGES_MAX = 768,
    BLOCKS = 16,
    MUTEXES = 3,
    HISTORY = 6,
    LINE_BYTES_MAX = 160,
    STEPS_DEFAULT = 300,
    STEPS_MAX = 1000000,
};

enum kind { HOLE, PRIVATE, SHARED, PRIVATE_FILE, SHARED_FILE };
enum origin { UNUSED, MALLOC, MMAP, SBRK };

// A pattern (0 is zeros) in which one word may have been replaced.
struct content {
    uint64_t pattern, word;
    size_t word_index;
};

struct event {
    const char *operation;
    size_t step;
};

struct page {
    struct content content;
    enum kind kind;
    int protection;
    bool wipe_on_fork, dont_fork;
    // Adjacent pages of one piece are in one kernel mapping, however the kernel merges. mremap needs that.
    size_t piece;
    size_t events;
    struct event history[HISTORY];
};

// Memory with a model. A block from malloc need not be aligned; its "pages" count from its start.
struct area {
    const char *name;
    char *base;
    size_t bytes;
    enum origin origin;
    struct page pages[WINDOW_PAGES];
};

struct range {
    struct area *area;
    size_t first, count;
};

struct transcript {
    bool started, finished;
    size_t bytes;
    char text[];
};

// The state of one thread, which a forked child takes over.
struct worker {
    size_t number, generation, step, steps, pieces, children;
    const char *operation;
    uint64_t random, hash;
    int shared_file, buffered_file, direct_file;
    aio_context_t transfers;
    pid_t child[CHILDREN];
    struct content in_shared_file[WINDOW_PAGES];
    struct area window, array, blocks[BLOCKS];
};

static _Alignas(4096) char static_array[THREADS][STATIC_PAGES * PAGE];
static uint64_t seed;
static int constant_file;
static char *transcripts;
static size_t transcript_bytes;
// Before Linux 6.5, a direct read that is in flight during a fork may reach only the child.
static pthread_rwlock_t direct_io_lock = PTHREAD_RWLOCK_INITIALIZER;
static _Thread_local struct worker *self;
static _Thread_local sigjmp_buf *volatile probe_return;

// ---- Reporting

__attribute__((format(printf, 1, 2))) static _Noreturn void fail(const char *format, ...) {
    char message[1024];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments); // NOLINT(clang-analyzer-valist.Uninitialized)
    va_end(arguments);
    if (self == NULL) {
        dprintf(STDERR_FILENO, "mappings: seed %lu: %s\n", seed, message);
    } else {
        dprintf(STDERR_FILENO, "mappings: seed %lu, worker %zu (generation %zu), step %zu (%s): %s\n", seed,
                self->number, self->generation, self->step, self->operation, message);
    }
    _exit(1);
}

#define REQUIRE(condition) \
    ((condition) ? (void)0 : fail("line %d: expected %s (errno: %s)", __LINE__, #condition, strerror(errno)))

static _Noreturn void fail_at(const struct area *area, size_t index, const char *problem) {
    static const char *const kinds[] = {"unmapped", "private", "shared", "private file", "shared file"};
    const struct page *page = &area->pages[index];
    char history[HISTORY * 64] = "";
    size_t length = 0;
    for (size_t i = page->events > HISTORY ? page->events - HISTORY : 0; i < page->events; i++) {
        const struct event *event = &page->history[i % HISTORY];
        length += (size_t)snprintf(history + length, 64, "\n  step %zu: %s", event->step, event->operation);
    }
    fail("%s, page %zu at %p (%s, protection %d): %s; the page's last operations:%s", area->name, index,
         (void *)(area->base + index * PAGE), kinds[page->kind], page->protection, problem, history);
}

static struct transcript *transcript_of(size_t worker) {
    return (struct transcript *)(transcripts + worker * transcript_bytes);
}

static void record(const char *subject, size_t first, size_t second) {
    struct transcript *transcript = transcript_of(self->number);
    REQUIRE(sizeof *transcript + transcript->bytes + LINE_BYTES_MAX <= transcript_bytes);
    transcript->bytes += (size_t)snprintf(transcript->text + transcript->bytes, LINE_BYTES_MAX,
                                          "%zu.%zu %s: %s %zu %zu %016lx\n", self->number, self->step, self->operation,
                                          subject, first, second, self->hash);
}

// ---- Random choices

static uint64_t mix(uint64_t value) {
    value = (value ^ (value >> 31)) * 0xd6e8feb86659fd93;
    value = (value ^ (value >> 29)) * 0xca5a826395121157;
    return value ^ (value >> 32);
}

static uint64_t random_word(void) { return mix(self->random += 0x9e3779b97f4a7c15); }

static size_t below(size_t limit) { return limit == 0 ? 0 : random_word() % limit; }

static size_t smaller(size_t a, size_t b) { return a < b ? a : b; }

static size_t random_count(void) {
    static const size_t limits[] = {2, 8, 40, 40, 150, 150, RANGE_PAGES_MAX};
    return 1 + below(limits[below(COUNT(limits))]);
}

static size_t pages_of(size_t bytes) { return (bytes + PAGE - 1) / PAGE; }

static struct range whole(struct area *area) { return (struct range){area, 0, pages_of(area->bytes)}; }

static struct range random_range(struct area *area) {
    size_t pages = pages_of(area->bytes);
    size_t count = smaller(random_count(), pages);
    return (struct range){area, below(pages - count + 1), count};
}

static struct area *random_area(void) {
    size_t choice = below(8);
    struct area *block = &self->blocks[below(BLOCKS)];
    if (choice == 0) return &self->array;
    return choice < 3 && block->origin != UNUSED ? block : &self->window;
}

// ---- The model

static char *start_of(struct range range) { return range.area->base + range.first * PAGE; }

static size_t bytes_of(struct range range) {
    return smaller(range.count * PAGE, range.area->bytes - range.first * PAGE);
}

static struct page *page_at(struct range range, size_t i) { return &range.area->pages[range.first + i]; }

static struct range part(struct range range, size_t first, size_t count) {
    return (struct range){range.area, range.first + first, count};
}

static bool is_mapped(const struct page *page) { return page->kind != HOLE; }

static bool is_private(const struct page *page) { return page->kind == PRIVATE; }

static bool is_shared(const struct page *page) { return page->kind == SHARED || page->kind == SHARED_FILE; }

static bool is_readable(const struct page *page) { return (page->protection & PROT_READ) != 0; }

static bool is_writable(const struct page *page) { return (page->protection & PROT_WRITE) != 0; }

static bool is_reserved(const struct page *page) { return is_private(page) && !is_readable(page); }

static bool is_private_writable(const struct page *page) { return is_private(page) && is_writable(page); }

// The first run of suitable pages at or after a random position. It may be empty.
static struct range random_run(struct area *area, bool (*suitable)(const struct page *)) {
    struct range range = random_range(area);
    size_t pages = pages_of(area->bytes);
    while (range.first < pages && !suitable(page_at(range, 0))) range.first++;
    size_t count = 0;
    while (count < range.count && range.first + count < pages && suitable(page_at(range, count))) count++;
    return part(range, 0, count);
}

static void remember(struct page *page, const char *operation) {
    page->history[page->events++ % HISTORY] = (struct event){operation, self->step};
}

static void note(struct range range) {
    for (size_t i = 0; i < range.count; i++) remember(page_at(range, i), self->operation);
    record(range.area->name, range.first, range.count);
}

static struct content constant_content(size_t index) { return (struct content){.pattern = mix(index + 1) | 1}; }

static struct content initial_content(enum kind kind, size_t index) {
    if (kind == SHARED_FILE) return self->in_shared_file[index];
    return kind == PRIVATE_FILE ? constant_content(index) : (struct content){0};
}

static void set_content(struct range range, size_t i, struct content content) {
    page_at(range, i)->content = content;
    if (page_at(range, i)->kind == SHARED_FILE) self->in_shared_file[range.first + i] = content;
}

static void set_mapping(struct range range, enum kind kind, int protection) {
    self->pieces++;
    for (size_t i = 0; i < range.count; i++) {
        struct page *page = page_at(range, i);
        page->content = initial_content(kind, range.first + i);
        page->kind = kind;
        page->protection = protection;
        page->wipe_on_fork = page->dont_fork = false;
        page->piece = self->pieces;
    }
}

static void split_pieces(struct range range) {
    size_t previous = 0;
    for (size_t i = 0; i < range.count; i++) {
        if (page_at(range, i)->piece != previous) self->pieces++;
        previous = page_at(range, i)->piece;
        page_at(range, i)->piece = self->pieces;
    }
}

static void render(struct content content, uint64_t *words) {
    uint64_t word = content.pattern;
    for (size_t i = 0; i < WORDS; i++, word += content.pattern) words[i] = word;
    if (content.word != 0) words[content.word_index] = content.word;
}

// ---- Loads and stores

static void compare(const struct area *area, size_t index, const void *actual, size_t bytes, struct content content) {
    uint64_t expected[WORDS];
    uint64_t found[WORDS] = {0};
    render(content, expected);
    memcpy(found, actual, bytes);
    if (memcmp(found, expected, bytes) != 0) {
        size_t offset = 0;
        while (((uint8_t *)found)[offset] == ((uint8_t *)expected)[offset]) offset++;
        char problem[128];
        (void)snprintf(problem, sizeof problem, "wrong byte at offset %zu, in a word that is %016lx instead of %016lx",
                       offset, found[offset / 8], expected[offset / 8]);
        fail_at(area, index, problem);
    }
    uint64_t sum = 0;
    for (size_t i = 0; i < WORDS; i += 2) sum += found[i] ^ (found[i + 1] >> 1);
    self->hash = mix(self->hash + sum + 1);
}

static void check(struct range range) {
    for (size_t i = 0; i < range.count; i++) {
        struct range one = part(range, i, 1);
        if (is_readable(page_at(one, 0))) {
            compare(one.area, one.first, start_of(one), bytes_of(one), page_at(one, 0)->content);
        }
    }
}

static void store(struct range range) {
    uint64_t words[WORDS];
    for (size_t i = 0; i < range.count; i++) {
        struct range one = part(range, i, 1);
        if (!is_writable(page_at(one, 0))) continue;
        struct content content = {.pattern = below(16) == 0 ? 0 : random_word()};
        render(content, words);
        memcpy(start_of(one), words, bytes_of(one));
        set_content(one, 0, content);
    }
}

// Changes one word without reading the page first; the rest of the page must survive.
static struct content with_new_word(struct content content) {
    if (content.word == 0) content.word_index = below(WORDS);
    content.word = random_word() | 1;
    return content;
}

static void store_word(struct range one) {
    if (!is_writable(page_at(one, 0)) || bytes_of(one) < PAGE) return;
    struct content content = with_new_word(page_at(one, 0)->content);
    memcpy(start_of(one) + content.word_index * sizeof content.word, &content.word, sizeof content.word);
    set_content(one, 0, content);
}

static void on_fault(int number, siginfo_t *info, void *context) {
    (void)context;
    if (number == SIGSEGV && probe_return != NULL) siglongjmp(*probe_return, 1);
    const char *problem = number == SIGSEGV ? "unexpected SIGSEGV" : "unexpected SIGBUS";
    for (size_t i = 0; self != NULL && i < BLOCKS + 2; i++) {
        const struct area *area = i < BLOCKS ? &self->blocks[i] : i == BLOCKS ? &self->window : &self->array;
        size_t offset = (uintptr_t)info->si_addr - (uintptr_t)area->base;
        if (offset < area->bytes) fail_at(area, offset / PAGE, problem);
    }
    fail("%s at %p", problem, info->si_addr);
}

static bool can_access(volatile char *address, bool writing) {
    sigjmp_buf target;
    if (sigsetjmp(target, 1) != 0) {
        probe_return = NULL;
        return false;
    }
    probe_return = &target;
    char value = *address;
    if (writing) *address = value;
    probe_return = NULL;
    return true;
}

static void probe(struct range one) {
    const struct page *page = page_at(one, 0);
    bool readable = can_access(start_of(one), false);
    bool writable = can_access(start_of(one), true);
    if (readable != is_readable(page)) fail_at(one.area, one.first, readable ? "a load succeeded" : "a load failed");
    if (writable != is_writable(page)) fail_at(one.area, one.first, writable ? "a store succeeded" : "a store failed");
    if (!readable) REQUIRE(pwrite(self->buffered_file, start_of(one), 1, 0) == -1 && errno == EFAULT);
    if (!writable) REQUIRE(pread(constant_file, start_of(one), 1, 0) == -1 && errno == EFAULT);
}

// The range's first and last page, and their neighbors.
static void probe_edges(struct range range) {
    size_t edges[] = {range.first - 1, range.first, range.first + range.count - 1, range.first + range.count};
    for (size_t i = 0; i < COUNT(edges); i++) {
        if (edges[i] < pages_of(range.area->bytes)) probe((struct range){range.area, edges[i], 1});
    }
}

// New memory is read first, written first, or left untouched.
static void use_new(struct range range) {
    size_t choice = below(8);
    if (choice < 3) check(range);
    if (choice > 0) store(range);
}

static void check_file(int file, size_t index, struct content content) {
    char bytes[PAGE];
    REQUIRE(pread(file, bytes, PAGE, (off_t)(index * PAGE)) == (ssize_t)PAGE);
    compare(&self->window, index, bytes, PAGE, content);
}

static void check_everything(const char *operation) {
    self->operation = operation;
    check(whole(&self->window));
    check(whole(&self->array));
    for (size_t i = 0; i < BLOCKS; i++) check(whole(&self->blocks[i]));
    record("everything", 0, 0);
}

static void do_store(void) {
    struct range range = random_range(random_area());
    store(range);
    note(range);
}

static void do_store_words(void) {
    struct range range = whole(random_area());
    for (size_t left = 1 + below(48); left > 0; left--) {
        struct range one = part(range, below(range.count), 1);
        store_word(one);
        remember(page_at(one, 0), self->operation);
    }
    record(range.area->name, 0, range.count);
}

static void do_check(void) {
    struct range range = random_range(random_area());
    size_t order = below(3);
    for (size_t i = 0; i < range.count; i++) {
        check(part(range, order == 0 ? i : order == 1 ? range.count - 1 - i : below(range.count), 1));
    }
    record(range.area->name, range.first, range.count);
}

// ---- Mappings in the window

static void map(struct range range, enum kind kind, int protection, int flags) {
    int file = kind == PRIVATE_FILE ? constant_file : kind == SHARED_FILE ? self->shared_file : -1;
    flags |= (kind == SHARED || kind == SHARED_FILE ? MAP_SHARED : MAP_PRIVATE) | (file < 0 ? MAP_ANONYMOUS : 0);
    off_t offset = file < 0 ? 0 : (off_t)(range.first * PAGE);
    REQUIRE(mmap(start_of(range), bytes_of(range), protection, flags, file, offset) == start_of(range));
    set_mapping(range, kind, protection);
    note(range);
    use_new(range);
}

static void unmap(struct range range) {
    REQUIRE(munmap(start_of(range), bytes_of(range)) == 0);
    set_mapping(range, HOLE, PROT_NONE);
}

static bool is_hole(const struct page *page) { return !is_mapped(page); }

static void do_map_fixed(void) {
    static const int flags[] = {0, 0, MAP_NORESERVE, MAP_POPULATE};
    struct range range = random_range(&self->window);
    map(range, PRIVATE, READ_WRITE, MAP_FIXED | flags[below(COUNT(flags))]);
}

static void do_map_hole(void) {
    struct range range = random_run(&self->window, is_hole);
    if (range.count > 0) map(range, PRIVATE, READ_WRITE, below(2) == 0 ? 0 : MAP_FIXED_NOREPLACE);
    range = random_run(&self->window, is_mapped);
    if (range.count == 0) return;
    void *result = mmap(start_of(range), bytes_of(range), READ_WRITE, ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0);
    REQUIRE(result == MAP_FAILED && errno == EEXIST);
}

static void map_small(enum kind kind) {
    struct range range = random_range(&self->window);
    map(part(range, 0, smaller(range.count, 64)), kind, READ_WRITE, MAP_FIXED);
}

static void do_map_shared(void) { map_small(SHARED); }

static void do_map_private_file(void) { map_small(PRIVATE_FILE); }

static void do_map_shared_file(void) { map_small(SHARED_FILE); }

// The kernel reports no event for the memory that a segment replaces.
static void do_attach_segment(void) {
    struct range range = random_range(&self->window);
    int segment = shmget(IPC_PRIVATE, bytes_of(range), 0600);
    REQUIRE(segment >= 0);
    void *attached = shmat(segment, start_of(range), SHM_REMAP);
    REQUIRE(shmctl(segment, IPC_RMID, NULL) == 0 && attached == start_of(range));
    set_mapping(range, SHARED, READ_WRITE);
    use_new(part(range, 0, smaller(range.count, 8)));
    REQUIRE(shmdt(attached) == 0);
    set_mapping(range, HOLE, PROT_NONE);
    note(range);
    if (below(4) != 0) map(range, PRIVATE, READ_WRITE, MAP_FIXED_NOREPLACE);
}

static void do_reserve(void) { map(random_range(&self->window), PRIVATE, PROT_NONE, MAP_FIXED | MAP_NORESERVE); }

static void do_unmap(void) {
    struct range range = random_range(&self->window);
    unmap(range);
    note(range);
    probe_edges(range);
}

static void protect(struct range range, int protection) {
    if (range.count == 0) return;
    REQUIRE(mprotect(start_of(range), bytes_of(range), protection) == 0);
    for (size_t i = 0; i < range.count; i++) page_at(range, i)->protection = protection;
    split_pieces(range);
    note(range);
    probe_edges(range);
}

static void do_commit(void) {
    struct range range = random_run(&self->window, is_reserved);
    protect(range, READ_WRITE);
    use_new(range);
}

static void do_protect(void) {
    static const int protections[] = {PROT_NONE, PROT_READ, READ_WRITE, READ_WRITE};
    struct range range = random_run(&self->window, is_mapped);
    protect(range, protections[below(COUNT(protections))]);
}

static void do_guard(void) {
    struct range range = random_run(&self->window, is_mapped);
    protect(part(range, 0, smaller(range.count, 1)), PROT_NONE);
}

// ---- mremap

static struct range random_piece(void) {
    struct range range = random_run(&self->window, is_private);
    size_t count = 0;
    while (count < range.count && page_at(range, count)->piece == page_at(range, 0)->piece) count++;
    return part(range, 0, count);
}

// The pages that mremap adds after the first `kept` are zeros with the mapping's attributes.
static void extend(struct range range, size_t kept) {
    for (size_t i = kept; i < range.count; i++) {
        *page_at(range, i) = *page_at(range, 0);
        page_at(range, i)->content = (struct content){0};
        page_at(range, i)->events = 0;
    }
}

static void do_shrink(void) {
    struct range range = random_piece();
    if (range.count < 2) return;
    size_t kept = 1 + below(range.count - 1);
    REQUIRE(mremap(start_of(range), bytes_of(range), kept * PAGE, 0) == start_of(range));
    set_mapping(part(range, kept, range.count - kept), HOLE, PROT_NONE);
    note(range);
    probe_edges(part(range, 0, kept));
}

static void do_grow(void) {
    struct range range = random_piece();
    struct range grown = part(range, 0, smaller(range.count + random_count(), WINDOW_PAGES - range.first));
    if (range.count == 0 || grown.count == range.count) return;
    struct range added = part(range, range.count, grown.count - range.count);
    if (below(2) == 0) unmap(added);
    bool fits = true;
    for (size_t i = 0; i < added.count; i++) fits = fits && is_hole(page_at(added, i));
    void *result = mremap(start_of(range), bytes_of(range), bytes_of(grown), 0);
    if (!fits) {
        REQUIRE(result == MAP_FAILED && errno == ENOMEM);
        record("ENOMEM", grown.first, grown.count);
        return;
    }
    REQUIRE(result == start_of(range));
    extend(grown, range.count);
    // It may now touch a part of its old piece, with which the kernel need not merge it.
    split_pieces(grown);
    note(grown);
    use_new(added);
}

static void move(int flags) {
    struct range from = random_piece();
    size_t count = flags != 0 || below(2) == 0 ? from.count : random_count();
    struct range to = {&self->window, below(WINDOW_PAGES - count + 1), count};
    if (from.count == 0 || (to.first < from.first + from.count && from.first < to.first + to.count)) return;
    flags |= MREMAP_MAYMOVE | MREMAP_FIXED;
    REQUIRE(mremap(start_of(from), bytes_of(from), bytes_of(to), flags, start_of(to)) == start_of(to));
    size_t kept = smaller(from.count, to.count);
    memcpy(page_at(to, 0), page_at(from, 0), kept * sizeof(struct page));
    extend(to, kept);
    split_pieces(to);
    if ((flags & MREMAP_DONTUNMAP) == 0) set_mapping(from, HOLE, PROT_NONE);
    for (size_t i = 0; i < from.count; i++) set_content(from, i, (struct content){0});
    note(from);
    note(to);
    probe_edges(from);
    if (below(2) == 0) check(to);
    use_new(from);
}

static void do_move(void) { move(0); }

static void do_move_and_keep(void) { move(MREMAP_DONTUNMAP); }

// ---- madvise

static struct range advise(struct area *area, bool (*suitable)(const struct page *), int advice) {
    struct range range = random_run(area->origin == MALLOC ? &self->window : area, suitable);
    if (range.count > 0) REQUIRE(madvise(start_of(range), bytes_of(range), advice) == 0);
    note(range);
    return range;
}

static void do_discard(void) {
    enum { DONTNEED_LOCKED = 24 }; // Linux 5.18
    bool even_locked = below(4) == 0 && madvise(self->window.base, 0, DONTNEED_LOCKED) == 0;
    struct range range = advise(random_area(), is_mapped, even_locked ? DONTNEED_LOCKED : MADV_DONTNEED);
    for (size_t i = 0; i < range.count; i++) {
        const struct page *page = page_at(range, i);
        if (!is_shared(page)) set_content(range, i, initial_content(page->kind, range.first + i));
    }
    use_new(range);
}

// The content is undefined until the pages are written again.
static void do_free_lazily(void) { store(advise(&self->window, is_private_writable, MADV_FREE)); }

static void do_wipe_on_fork(void) {
    bool on = below(3) != 0;
    struct range range = advise(&self->window, is_private, on ? MADV_WIPEONFORK : MADV_KEEPONFORK);
    for (size_t i = 0; i < range.count; i++) page_at(range, i)->wipe_on_fork = on;
    split_pieces(range);
}

static void do_dont_fork(void) {
    bool on = below(3) != 0;
    struct range range = advise(&self->window, is_mapped, on ? MADV_DONTFORK : MADV_DOFORK);
    for (size_t i = 0; i < range.count; i++) page_at(range, i)->dont_fork = on;
    split_pieces(range);
}

static void do_hint(void) {
    static const int hints[] = {MADV_NORMAL, MADV_RANDOM,   MADV_SEQUENTIAL, MADV_WILLNEED,
                                MADV_COLD,   MADV_DONTDUMP, MADV_PAGEOUT};
    split_pieces(advise(&self->window, is_mapped, hints[below(COUNT(hints))]));
}

// Guards discard their pages. Before Linux 6.13 there are none.
static void do_install_guards(void) {
    enum { GUARD_INSTALL = 102, GUARD_REMOVE };
    struct range range = random_run(&self->window, is_private_writable);
    if (range.count == 0 || madvise(start_of(range), 0, GUARD_INSTALL) != 0) return;
    REQUIRE(madvise(start_of(range), bytes_of(range), GUARD_INSTALL) == 0);
    // A scan that ends at the guards must not run over them.
    size_t before = smaller(range.first, RANGE_PAGES_MAX);
    check((struct range){range.area, range.first - before, before});
    for (size_t i = 0; i < range.count; i++) {
        REQUIRE(!can_access(start_of(part(range, i, 1)), false));
        set_content(range, i, (struct content){0});
    }
    REQUIRE(madvise(start_of(range), bytes_of(range), GUARD_REMOVE) == 0);
    note(range);
    use_new(range);
}

// These may move or copy physical pages. Each may be refused, and none may change what a page reads as.
static void do_move_frames(void) {
    enum { COLLAPSE = 25, MOVE_OWN = 2, DEFAULT_POLICY = 0 };
    struct range range = random_run(&self->window, is_private_writable);
    char *start = start_of(range);
    size_t bytes = bytes_of(range);
    unsigned long first_node = 1;
    int node = 0, status = 0;
    if (range.count == 0) return;
    switch (below(7)) {
        case 0: DIRECTLY(madvise, start, bytes, COLLAPSE); break;
        case 1: DIRECTLY(madvise, start, bytes, MADV_POPULATE_READ); break;
        case 2: DIRECTLY(madvise, start, bytes, MADV_POPULATE_WRITE); break;
        case 3: DIRECTLY(mbind, start, bytes, DEFAULT_POLICY, NULL, 0, MOVE_OWN); break;
        case 4: DIRECTLY(move_pages, 0, 1, &start, &node, &status, MOVE_OWN); break;
        case 5: DIRECTLY(migrate_pages, 0, 2, &first_node, &first_node); break;
        default: DIRECTLY(mlock, start, bytes), DIRECTLY(munlock, start, bytes);
    }
    split_pieces(range);
    note(range);
    check(range);
}

// ---- Robust mutexes

struct holder {
    struct worker *worker;
    pthread_mutex_t *mutexes;
    pthread_barrier_t locked;
};

// Uses enough other memory for the mutexes to be evicted. The worker's own thread waits meanwhile.
static void *exit_with_mutexes(void *argument) {
    struct holder *holder = argument;
    self = holder->worker;
    for (size_t i = 0; i < MUTEXES; i++) REQUIRE(pthread_mutex_lock(&holder->mutexes[i]) == 0);
    pthread_barrier_wait(&holder->locked);
    check(whole(&self->window));
    return NULL;
}

static void do_abandon_mutexes(void) {
    // Only process-shared mutexes keep their priority inheritance.
    int shared = below(4) == 0, flags = shared ? MAP_SHARED | MAP_ANONYMOUS : ANONYMOUS;
    struct holder holder = {.worker = self, .mutexes = mmap(NULL, PAGE, READ_WRITE, flags, -1, 0)};
    pthread_mutexattr_t options;
    pthread_t thread;
    REQUIRE(holder.mutexes != MAP_FAILED && pthread_barrier_init(&holder.locked, NULL, 2) == 0);
    REQUIRE(pthread_mutexattr_init(&options) == 0 && pthread_mutexattr_setrobust(&options, PTHREAD_MUTEX_ROBUST) == 0);
    if (shared) REQUIRE(pthread_mutexattr_setpshared(&options, PTHREAD_PROCESS_SHARED) == 0);
    for (size_t i = 0; i < MUTEXES; i++) {
        static const int protocols[] = {PRIVATE_PROTOCOL, PTHREAD_PRIO_INHERIT};
        REQUIRE(pthread_mutexattr_setprotocol(&options, below(2) == 0 ? PTHREAD_PRIO_NONE : protocols[shared]) == 0);
        REQUIRE(pthread_mutex_init(&holder.mutexes[i], &options) == 0);
    }
    size_t awaited = below(2);
    REQUIRE(pthread_create(&thread, NULL, exit_with_mutexes, &holder) == 0);
    pthread_barrier_wait(&holder.locked);
    if (awaited > 0) REQUIRE(pthread_mutex_lock(holder.mutexes) == EOWNERDEAD);
    REQUIRE(pthread_join(thread, NULL) == 0);
    for (size_t i = 0; i < MUTEXES; i++) {
        if (i >= awaited) REQUIRE(pthread_mutex_trylock(&holder.mutexes[i]) == EOWNERDEAD);
        REQUIRE(pthread_mutex_consistent(&holder.mutexes[i]) == 0 && pthread_mutex_unlock(&holder.mutexes[i]) == 0);
    }
    REQUIRE(munmap(holder.mutexes, PAGE) == 0);
    record("mutexes", awaited, 0);
}

// ---- Blocks whose address the system chooses

static size_t random_bytes(void) { return 1 + below(below(3) == 0 ? (size_t)8 << below(10) : random_count() * PAGE); }

static void release(struct area *block) {
    check(whole(block));
    if (block->origin == MALLOC) free(block->base);
    if (block->origin == MMAP) REQUIRE(munmap(block->base, block->bytes) == 0);
    if (block->origin == SBRK) {
        // malloc may have moved the break since.
        if (sbrk(0) == block->base + block->bytes) {
            REQUIRE((intptr_t)sbrk(-(intptr_t)block->bytes) != -1);
        } else {
            REQUIRE(madvise(block->base, block->bytes, MADV_DONTNEED) == 0);
        }
    }
    block->origin = UNUSED;
    block->bytes = 0;
}

static struct area *unused_block(void) {
    struct area *block = &self->blocks[below(BLOCKS)];
    release(block);
    return block;
}

static struct range adopt(struct area *block, enum origin origin, void *base, size_t bytes) {
    static const char *const names[] = {"", "malloc block", "mmap block", "sbrk block"};
    REQUIRE(base != NULL && base != MAP_FAILED);
    block->name = names[origin];
    block->origin = origin;
    block->base = base;
    block->bytes = bytes;
    struct range range = whole(block);
    memset(block->pages, 0, range.count * sizeof(struct page));
    set_mapping(range, PRIVATE, READ_WRITE);
    note(range);
    return range;
}

static void do_malloc(void) {
    struct area *block = unused_block();
    size_t bytes = random_bytes();
    store(adopt(block, MALLOC, malloc(bytes), bytes));
}

static void do_calloc(void) {
    struct area *block = unused_block();
    size_t bytes = random_bytes();
    use_new(adopt(block, MALLOC, calloc(1, bytes), bytes));
}

static void do_memalign(void) {
    struct area *block = unused_block();
    size_t bytes = random_bytes();
    size_t alignment = (size_t)16 << below(14);
    void *base = NULL;
    REQUIRE(posix_memalign(&base, alignment, bytes) == 0 && (uintptr_t)base % alignment == 0);
    store(adopt(block, MALLOC, base, bytes));
}

static void do_map_anywhere(void) {
    static const int flags[] = {0, 0, MAP_NORESERVE, MAP_POPULATE};
    struct area *block = unused_block();
    size_t bytes = random_count() * PAGE;
    use_new(adopt(block, MMAP, mmap(NULL, bytes, READ_WRITE, ANONYMOUS | flags[below(COUNT(flags))], -1, 0), bytes));
}

// sbrk is not thread-safe, so only the main thread calls it. Only that thread's malloc moves the break too.
static void do_sbrk(void) {
    if (self->number >= FAMILY) return;
    struct area *block = unused_block();
    size_t bytes = random_count() * PAGE;
    REQUIRE((intptr_t)sbrk((intptr_t)(-(uintptr_t)sbrk(0) % PAGE)) != -1);
    use_new(adopt(block, SBRK, sbrk((intptr_t)bytes), bytes));
}

static void do_resize(void) {
    struct area *block = &self->blocks[below(BLOCKS)];
    if (block->origin != MALLOC && block->origin != MMAP) return;
    size_t bytes = block->origin == MMAP ? random_count() * PAGE : random_bytes();
    size_t kept = smaller(bytes, block->bytes);
    void *base = block->origin == MMAP ? mremap(block->base, block->bytes, bytes, MREMAP_MAYMOVE)
                                       : realloc(block->base, bytes);
    REQUIRE(base != NULL && base != MAP_FAILED);
    block->base = base;
    block->bytes = kept;
    check(part(whole(block), kept / PAGE, pages_of(kept) - kept / PAGE));
    block->bytes = bytes;
    struct range range = whole(block);
    extend(range, pages_of(kept));
    note(range);
    struct range added = part(range, kept / PAGE, range.count - kept / PAGE);
    if (block->origin == MMAP) check(added);
    store(added);
}

static void do_release(void) { record("block", (size_t)(unused_block() - self->blocks), 0); }

// ---- System calls on buffers

// Uses other memory, so that pages are evicted while the kernel holds some.
static void read_elsewhere(void) {
    for (size_t i = 0; i < STATIC_PAGES; i++) (void)((volatile char *)self->array.base)[i * PAGE];
}

static void transfer(int operation, int file, struct range range, bool in_background) {
    ssize_t bytes = (ssize_t)(range.count * PAGE);
    struct iocb request = {.aio_lio_opcode = (uint16_t)operation, .aio_fildes = (uint32_t)file,
                           .aio_buf = (uintptr_t)start_of(range), .aio_nbytes = (uint64_t)bytes};
    struct io_event event = {0};
    if (in_background) {
        REQUIRE(DIRECTLY(io_submit, self->transfers, 1, &(struct iocb *){&request}) == 1);
        read_elsewhere();
        while (DIRECTLY(io_getevents, self->transfers, 1, 1, &event, NULL) != 1) REQUIRE(errno == EINTR);
    } else if (operation == IOCB_CMD_PREAD) {
        event.res = pread(file, start_of(range), (size_t)bytes, 0);
    } else {
        event.res = pwrite(file, start_of(range), (size_t)bytes, 0);
    }
    REQUIRE(event.res == bytes);
}

// Copies whole pages from one range to another through a file.
static void copy_through(int file, bool aligned) {
    struct range ends[2];
    for (size_t i = 0; i < COUNT(ends); i++) {
        struct area *area = random_area();
        if (aligned && area->origin == MALLOC) area = &self->window;
        ends[i] = random_run(area, i == 0 ? is_readable : is_writable);
        if (ends[i].count == 0) return;
    }
    size_t count = smaller(bytes_of(ends[0]), bytes_of(ends[1])) / PAGE;
    struct range from = part(ends[0], 0, count);
    struct range to = part(ends[1], 0, count);
    bool in_background = aligned && below(2) == 0;
    if (in_background && self->transfers == 0) REQUIRE(DIRECTLY(io_setup, 1, &self->transfers) == 0);
    transfer(IOCB_CMD_PWRITE, file, from, in_background);
    transfer(IOCB_CMD_PREAD, file, to, in_background);
    struct content contents[RANGE_PAGES_MAX];
    for (size_t i = 0; i < count; i++) contents[i] = page_at(from, i)->content;
    for (size_t i = 0; i < count; i++) set_content(to, i, contents[i]);
    note(to);
    if (below(2) == 0) check(to);
}

static void do_buffered_io(void) { copy_through(self->buffered_file, false); }

static void do_direct_io(void) {
    REQUIRE(pthread_rwlock_rdlock(&direct_io_lock) == 0);
    // On a file system without O_DIRECT, the same transfers are buffered. The flag can stop eviction by copying.
    REQUIRE(fcntl(self->direct_file, F_SETFL, O_DIRECT) == 0 || errno == EINVAL);
    copy_through(self->direct_file, true);
    REQUIRE(fcntl(self->direct_file, F_SETFL, 0) == 0);
    REQUIRE(pthread_rwlock_unlock(&direct_io_lock) == 0);
}

// The pipe refers to the pages themselves until they are read.
static void do_splice(void) {
    struct range range = random_run(&self->window, is_private_writable);
    range.count = smaller(range.count, 16);
    int ends[2];
    char bytes[PAGE];
    REQUIRE(pipe(ends) == 0);
    REQUIRE(vmsplice(ends[1], &(struct iovec){start_of(range), bytes_of(range)}, 1, 0) == (ssize_t)bytes_of(range));
    read_elsewhere();
    for (size_t i = 0; i < range.count; i++) {
        REQUIRE(read(ends[0], bytes, PAGE) == (ssize_t)PAGE);
        compare(range.area, range.first + i, bytes, PAGE, page_at(range, i)->content);
    }
    REQUIRE(close(ends[0]) == 0 && close(ends[1]) == 0);
    note(range);
}

// Eviction by copying cannot tell that process_vm_writev has pinned a page.
static bool evicts_by_copying(void) {
    struct utsname system;
    const char *pager = getenv("RUM_PAGER");
    REQUIRE(uname(&system) == 0);
    return strverscmp(system.release, "6.8") < 0 || (pager != NULL && strcmp(pager, "copy") == 0);
}

static void do_copy_by_kernel(void) {
    struct range from = random_run(&self->window, is_private_writable);
    struct range to = random_run(&self->window, is_private_writable);
    from.count = to.count = smaller(from.count, to.count);
    bool reads = below(2) == 0 || evicts_by_copying();
    if (to.count == 0 || (to.first < from.first + from.count && from.first < to.first + to.count)) return;
    struct iovec source = {start_of(from), bytes_of(from)}, target = {start_of(to), bytes_of(to)};
    long copied = reads ? DIRECTLY(process_vm_readv, getpid(), &target, 1, &source, 1, 0)
                        : DIRECTLY(process_vm_writev, getpid(), &source, 1, &target, 1, 0);
    REQUIRE(copied == (long)bytes_of(to));
    for (size_t i = 0; i < to.count; i++) set_content(to, i, page_at(from, i)->content);
    note(to);
    check(to);
}

static int temporary_file(size_t bytes) {
    const char *directory = getenv("TMPDIR");
    char path[PAGE];
    (void)snprintf(path, sizeof path, "%s/mappings-XXXXXX", directory != NULL ? directory : "/var/tmp");
    int file = mkstemp(path);
    REQUIRE(file >= 0 && unlink(path) == 0 && ftruncate(file, (off_t)bytes) == 0);
    return file;
}

static void open_files(void) {
    self->shared_file = temporary_file(WINDOW_PAGES * PAGE);
    memset(self->in_shared_file, 0, sizeof self->in_shared_file);
    self->buffered_file = temporary_file(0);
    self->direct_file = temporary_file(0);
    self->transfers = 0;
}

// ---- The sequence

static const struct operation {
    const char *name;
    void (*run)(void);
    size_t weight;
} operations[] = {
    {"store", do_store, 10},
    {"store words", do_store_words, 8},
    {"check", do_check, 14},
    {"mmap MAP_FIXED", do_map_fixed, 5},
    {"mmap into a hole", do_map_hole, 5},
    {"mmap shared", do_map_shared, 1},
    {"mmap private file", do_map_private_file, 2},
    {"mmap shared file", do_map_shared_file, 2},
    {"mmap PROT_NONE", do_reserve, 2},
    {"mmap anywhere", do_map_anywhere, 3},
    {"shmat SHM_REMAP", do_attach_segment, 2},
    {"munmap", do_unmap, 2},
    {"mprotect commit", do_commit, 5},
    {"mprotect", do_protect, 4},
    {"mprotect guard", do_guard, 2},
    {"mremap shrink", do_shrink, 1},
    {"mremap grow", do_grow, 2},
    {"mremap FIXED", do_move, 3},
    {"mremap DONTUNMAP", do_move_and_keep, 2},
    {"MADV_DONTNEED", do_discard, 3},
    {"MADV_FREE", do_free_lazily, 2},
    {"MADV_WIPEONFORK/KEEPONFORK", do_wipe_on_fork, 2},
    {"MADV_DONTFORK/DOFORK", do_dont_fork, 2},
    {"madvise hint", do_hint, 2},
    {"MADV_GUARD_INSTALL", do_install_guards, 2},
    {"move frames", do_move_frames, 2},
    {"robust mutexes", do_abandon_mutexes, 1},
    {"malloc", do_malloc, 5},
    {"calloc", do_calloc, 2},
    {"posix_memalign", do_memalign, 1},
    {"sbrk", do_sbrk, 3},
    {"realloc/mremap MAYMOVE", do_resize, 6},
    {"release", do_release, 1},
    {"write and read", do_buffered_io, 3},
    {"O_DIRECT", do_direct_io, 3},
    {"vmsplice", do_splice, 2},
    {"process_vm_readv/writev", do_copy_by_kernel, 2},
};

static void run_operation(void) {
    size_t total = 0;
    for (size_t i = 0; i < COUNT(operations); i++) total += operations[i].weight;
    const struct operation *operation = operations;
    for (size_t choice = below(total); choice >= operation->weight; operation++) choice -= operation->weight;
    self->operation = operation->name;
    operation->run();
}

// The child changes a word of each shared page, and the parent expects the same words. Then the child unmaps the
// pages, because their content would depend on scheduling.
static void hand_over_shared_pages(uint64_t random, bool in_child) {
    uint64_t own = self->random;
    self->random = random;
    for (size_t i = 0; i < WINDOW_PAGES; i++) {
        struct range one = {&self->window, i, 1};
        struct page *page = page_at(one, 0);
        if (!is_shared(page) || page->dont_fork) continue;
        remember(page, "child stores to shared page");
        if (in_child) {
            check(one);
            store_word(one);
            unmap(one);
        } else if (is_writable(page)) {
            set_content(one, 0, with_new_word(page->content));
            check(one);
        }
    }
    self->random = own;
}

static void become_child(size_t number, uint64_t random) {
    direct_io_lock = (pthread_rwlock_t)PTHREAD_RWLOCK_INITIALIZER;
    self->number = number;
    self->generation++;
    self->children = 0;
    self->random = mix(random);
    self->steps = self->step + 1 + self->steps / 8;
    for (size_t i = 0; i < WINDOW_PAGES; i++) {
        struct range one = {&self->window, i, 1};
        struct page *page = page_at(one, 0);
        remember(page, page->dont_fork ? "not inherited" : page->wipe_on_fork ? "wiped by fork" : "inherited");
        if (page->wipe_on_fork) page->content = (struct content){0};
        if (!page->dont_fork) continue;
        set_mapping(one, HOLE, PROT_NONE);
        if (below(16) == 0) probe(one);
    }
    hand_over_shared_pages(random, true);
    open_files();
}

// Returns true in the child. Half of the grandchildren continue only after their parent has exited.
static bool fork_worker(void) {
    self->operation = "fork";
    size_t number = self->number + 1 + 2 * self->children;
    uint64_t random = random_word();
    bool outlives = self->generation == 1 && below(2) == 0;
    int ready[2];
    int parent_alive[2];
    char byte = 0;
    transcript_of(number)->started = true;
    // Under the lock, so that no other thread's child inherits the writing end of `ready`.
    REQUIRE(pthread_rwlock_wrlock(&direct_io_lock) == 0);
    REQUIRE(pipe(ready) == 0 && pipe(parent_alive) == 0);
    pid_t child = fork();
    REQUIRE(child >= 0);
    if (child == 0) {
        become_child(number, random);
        REQUIRE(close(parent_alive[1]) == 0 && write(ready[1], &byte, 1) == 1 && close(ready[1]) == 0);
        if (outlives) REQUIRE(read(parent_alive[0], &byte, 1) == 0);
        if (below(2) == 0) check_everything("check inherited");
        return true;
    }
    REQUIRE(close(ready[1]) == 0 && pthread_rwlock_unlock(&direct_io_lock) == 0);
    self->operation = "store after fork";
    for (size_t i = 0; i < 4; i++) {
        struct range range = random_run(random_area(), is_private_writable);
        store(range);
        note(range);
    }
    self->operation = "wait for the child's start";
    REQUIRE(read(ready[0], &byte, 1) == 1 && close(ready[0]) == 0 && close(parent_alive[0]) == 0);
    hand_over_shared_pages(random, false);
    self->child[self->children++] = outlives ? 0 : child;
    record("child", number, outlives);
    return false;
}

static size_t next_fork_step(void) {
    size_t limit = self->generation == 0 ? CHILDREN : self->generation == 1 ? 1 : 0;
    if (self->children == limit) return SIZE_MAX;
    return self->step + 1 + below((self->steps - self->step) * 2 / 3);
}

static void finish(void) {
    check_everything("final check");
    self->operation = "final check of the files";
    for (size_t i = 0; i < WINDOW_PAGES; i++) {
        struct content content = self->in_shared_file[i];
        if (content.pattern != 0 || content.word != 0) check_file(self->shared_file, i, content);
        if (self->window.pages[i].kind == PRIVATE_FILE) check_file(constant_file, i, constant_content(i));
    }
    self->operation = "wait for children";
    for (size_t i = 0; i < self->children; i++) {
        int status = 0;
        if (self->child[i] != 0) REQUIRE(waitpid(self->child[i], &status, 0) == self->child[i]);
        if (status != 0) fail("child %zu exited with wait status %#x", i, (unsigned)status);
    }
    record("children", self->children, 0);
    transcript_of(self->number)->finished = true;
}

static void *run_worker(void *worker) {
    self = worker;
    self->operation = "start";
    transcript_of(self->number)->started = true;
    open_files();
    map(whole(&self->window), PRIVATE, READ_WRITE, MAP_FIXED_NOREPLACE);
    set_mapping(whole(&self->array), PRIVATE, READ_WRITE);
    store(whole(&self->array));
    size_t fork_step = next_fork_step();
    while (self->step < self->steps) {
        if (++self->step == fork_step) {
            fork_worker();
            fork_step = next_fork_step();
        } else {
            run_operation();
        }
    }
    finish();
    if (self->generation > 0) exit(0);
    return NULL;
}

// The model and the transcripts are file mappings, so they do not depend on the anonymous memory under test.
static void *map_bookkeeping(size_t bytes, int flags) {
    int file = memfd_create("mappings", 0);
    REQUIRE(file >= 0 && ftruncate(file, (off_t)bytes) == 0);
    void *memory = mmap(NULL, bytes, READ_WRITE, flags, file, 0);
    REQUIRE(memory != MAP_FAILED && close(file) == 0);
    return memory;
}

static struct worker *new_worker(size_t thread, size_t steps) {
    struct worker *worker = map_bookkeeping(sizeof *worker, MAP_PRIVATE);
    worker->number = thread * FAMILY;
    worker->steps = steps;
    worker->random = mix(mix(seed) + thread + 1);
    worker->window.name = "window";
    worker->window.base = (char *)(WINDOWS_ADDRESS + (thread << 30)); // NOLINT(performance-no-int-to-ptr)
    worker->window.bytes = WINDOW_PAGES * PAGE;
    worker->array.name = "static array";
    worker->array.base = static_array[thread];
    worker->array.bytes = sizeof static_array[thread];
    return worker;
}

static void write_constant_file(void) {
    uint64_t words[WORDS];
    constant_file = temporary_file(0);
    for (size_t i = 0; i < WINDOW_PAGES; i++) {
        render(constant_content(i), words);
        REQUIRE(write(constant_file, words, PAGE) == (ssize_t)PAGE);
    }
}

static bool parse(const char *text, uint64_t *number) {
    char *end = NULL;
    *number = strtoull(text, &end, 10);
    return end != text && *end == '\0';
}

int main(int argc, char **argv) {
    uint64_t steps = STEPS_DEFAULT;
    if (argc < 2 || argc > 3 || !parse(argv[1], &seed) || (argc == 3 && !parse(argv[2], &steps)) || steps > STEPS_MAX) {
        dprintf(STDERR_FILENO, "usage: mappings SEED [STEPS], with at most %d steps\n", STEPS_MAX);
        return 2;
    }
    struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO};
    REQUIRE(sigaction(SIGSEGV, &action, NULL) == 0 && sigaction(SIGBUS, &action, NULL) == 0);
    transcript_bytes = (steps + 32) * 2 * LINE_BYTES_MAX;
    transcripts = map_bookkeeping(transcript_bytes * THREADS * FAMILY, MAP_SHARED);
    write_constant_file();
    // Every descendant holds the writing end until it exits.
    int descendants[2];
    REQUIRE(pipe(descendants) == 0);

    pthread_t threads[THREADS];
    for (size_t i = 1; i < THREADS; i++) {
        REQUIRE(pthread_create(&threads[i], NULL, run_worker, new_worker(i, steps)) == 0);
    }
    run_worker(new_worker(0, steps));
    self = NULL;
    for (size_t i = 1; i < THREADS; i++) REQUIRE(pthread_join(threads[i], NULL) == 0);
    char byte = 0;
    REQUIRE(close(descendants[1]) == 0 && read(descendants[0], &byte, 1) == 0);

    for (size_t i = 0; i < (size_t)THREADS * FAMILY; i++) {
        const struct transcript *transcript = transcript_of(i);
        if (transcript->started && !transcript->finished) fail("worker %zu did not finish", i);
        REQUIRE(fwrite(transcript->text, 1, transcript->bytes, stdout) == transcript->bytes);
    }
    REQUIRE(fflush(stdout) == 0);
    return 0;
}
