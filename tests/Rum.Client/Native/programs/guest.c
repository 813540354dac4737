/* What a program may expect of a library that lives in it. Run with RUM_CACHE=8M and a silo of 256M. */
#include "check.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>

enum { SIZE = 24 << 20, DESCRIPTORS = 256 };

static int open_files(void)
{
    int count = 0;
    DIR *all = opendir("/proc/self/fd");
    while (readdir(all) != NULL) count++;
    closedir(all);
    return count;
}

/* As daemons do. The kernel gives the numbers to the program's next files, which nobody else may write to. */
static void may_close_all_its_descriptors(void)
{
    begin();
    char *p = rum_alloc(SIZE);
    fill(p, SIZE, 1);
    int before = open_files();
    for (int i = STDERR_FILENO + 1; i < DESCRIPTORS; i++) close(i);
    int ends[DESCRIPTORS], count = 0, pair[2];
    while (count + 2 <= 64 && socketpair(AF_UNIX, SOCK_DGRAM, 0, pair) == 0) {
        ends[count++] = pair[0];
        ends[count++] = pair[1];
    }
    verify(p, SIZE, 1);
    fill(p, SIZE, 2);
    CHECK(rum_flush_cache() == 0, "rum_flush_cache");
    verify(p, SIZE, 2);
    void *segment = rum_alloc_segment(1 << 20, NULL, NULL, 0);
    CHECK(segment != NULL && rum_free(segment) == 0, "a command");
    char some[64];
    for (int i = 0; i < count; i++)
        CHECK(recv(ends[i], some, sizeof some, MSG_DONTWAIT) < 0 && errno == EAGAIN,
              "something was written to the program's %d", ends[i]);
    for (int i = 0; i < count; i++) close(ends[i]);
    finish();
    CHECK(open_files() <= before, "%d files are open, %d were", open_files(), before);
}

/* A reader of the program's output sees its end when the program closes it. */
static void holds_none_of_the_programs_files(void)
{
    int ends[2];
    char some;
    CHECK(pipe(ends) == 0, "%s", strerror(errno));
    begin();
    close(ends[1]);
    CHECK(read(ends[0], &some, 1) == 0, "no end of the file");
    finish();
}

static volatile char *touched;
static volatile int signals, elsewhere;
static pid_t self;

static void touch(int signal)
{
    (void)signal;
    touched[(size_t)mix((uint64_t)signals) % SIZE]++;
    signals++;
    if (gettid() != self) elsewhere++;
}

/* One that lands on the pager's thread and touches a page that isn't here would wait for itself. */
static void gets_its_signals_on_its_own_threads(void)
{
    self = gettid();
    begin();
    touched = rum_calloc(1, SIZE);
    signal(SIGALRM, touch);
    struct itimerval often = {{0, 2000}, {0, 2000}}, never = {{0, 0}, {0, 0}};
    setitimer(ITIMER_REAL, &often, NULL);
    for (size_t i = 0; signals < 200; i = (i + PAGE) % SIZE) touched[i + 1]++;
    setitimer(ITIMER_REAL, &never, NULL);
    CHECK(elsewhere == 0, "%d of %d signals came to threads of the library", elsewhere, signals);
    finish();
}

struct state {
    struct sigaction actions[65];
    struct rlimit limits[RLIMIT_NLIMITS];
    sigset_t mask;
    stack_t stack;
    mode_t umask;
    char locale[64];
    int files;
};

static void note(struct state *state)
{
    memset(state, 0, sizeof *state);
    /* Runtimes stop their threads by SIGRTMIN. */
    for (int i = 1; i < 65; i++)
        if (i != SIGRTMIN) sigaction(i, NULL, &state->actions[i]);
    for (int i = 0; i < RLIMIT_NLIMITS; i++) getrlimit((__rlimit_resource_t)i, &state->limits[i]);
    sigprocmask(SIG_BLOCK, NULL, &state->mask);
    sigaltstack(NULL, &state->stack);
    state->umask = umask(0);
    umask(state->umask);
    snprintf(state->locale, sizeof state->locale, "%s", setlocale(LC_ALL, NULL));
    state->files = open_files();
}

static void compare(const struct state *before, const char *when)
{
    struct state now;
    note(&now);
    for (int i = 1; i < 65; i++)
        CHECK(now.actions[i].sa_handler == before->actions[i].sa_handler, "signal %d is handled otherwise %s", i, when);
    CHECK(memcmp(now.limits, before->limits, sizeof now.limits) == 0, "other limits %s", when);
    CHECK(memcmp(&now.mask, &before->mask, sizeof now.mask) == 0, "another mask %s", when);
    CHECK(now.stack.ss_sp == before->stack.ss_sp && now.umask == before->umask
              && strcmp(now.locale, before->locale) == 0,
          "%s", when);
    CHECK(now.files == before->files, "%d files are open %s, not %d", now.files, when, before->files);
}

static void finds_everything_as_it_was(void)
{
    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = 1000;
    setrlimit(RLIMIT_NOFILE, &files);
    struct state before;
    note(&before);
    begin();
    compare(&before, "after rum_init");
    char *p = rum_alloc(SIZE);
    fill(p, SIZE, 1);
    compare(&before, "while memory is used");
    finish();
    compare(&before, "after rum_end");
}

static void in_constructor(void)
{
    begin();
    char *p = rum_alloc(SIZE);
    fill(p, SIZE, 1);
    verify(p, SIZE, 1);
}

/* The thread holds the loader's lock there. */
static void may_begin_while_a_library_is_opened(void)
{
    char path[] = "/tmp/rum-library-XXXXXX", command[512];
    int file = mkstemp(path);
    CHECK(file >= 0, "%s", strerror(errno));
    close(file);
    snprintf(command, sizeof command,
             "echo '#include <stdlib.h>\n__attribute__((constructor)) static void f(void) { ((void "
             "(*)(void))strtoull(getenv(\"CALL\"), 0, 16))(); }' | gcc -shared -fPIC -x c - -o %s",
             path);
    CHECK(system(command) == 0, "%s", command);
    char address[32];
    snprintf(address, sizeof address, "%llx", (unsigned long long)(uintptr_t)in_constructor);
    setenv("CALL", address, 1);
    alarm(60);
    void *library = dlopen(path, RTLD_NOW);
    alarm(0);
    unlink(path);
    CHECK(library != NULL, "%s", dlerror());
    finish();
}

static char *kept;

static void read_at_exit(void) { CHECK(kept[PAGE] == 7, "%d", kept[PAGE]); }

/*
 * Handlers from before rum_init come last, and after them stdio's last flush: without it the name of this test is never
 * seen.
 */
static void keeps_its_memory_to_the_last(void)
{
    atexit(read_at_exit);
    begin();
    kept = rum_alloc(SIZE);
    memset(kept, 7, SIZE);
    setvbuf(stdout, rum_alloc(1 << 20), _IOFBF, 1 << 20);
}

/* What a child in which it runs says on stderr before it ends. */
static void in_child(void (*run)(void), int signal, const char *words)
{
    int ends[2], status;
    char said[2048];
    size_t bytes = 0;
    CHECK(pipe(ends) == 0, "%s", strerror(errno));
    pid_t child = fork();
    if (child == 0) {
        dup2(ends[1], STDERR_FILENO);
        close(ends[1]);
        run();
        _exit(0);
    }
    close(ends[1]);
    for (ssize_t more; (more = read(ends[0], said + bytes, sizeof said - 1 - bytes)) > 0;) bytes += (size_t)more;
    said[bytes] = 0;
    waitpid(child, &status, 0);
    CHECK(WIFSIGNALED(status) && WTERMSIG(status) == signal && strstr(said, words) != NULL,
          "it ended with %x and said: %s", status, said);
}

static void touch_the_parents(void) { kept[0]++; }

static void names_the_parents_memory_in_a_child(void)
{
    begin();
    kept = rum_alloc(SIZE);
    in_child(touch_the_parents, SIGSEGV, "remote memory of its parent");
    kept = NULL;
    in_child(touch_the_parents, SIGSEGV, "");
    finish();
}

static void close_all_and_read(void)
{
    setenv("RUM_FAULT", "inline", 1);
    begin();
    char *p = rum_alloc(SIZE);
    memset(p, 7, SIZE);
    for (int i = STDERR_FILENO + 1; i < DESCRIPTORS; i++) close(i);
    for (size_t i = 0; i < SIZE; i += PAGE) CHECK(p[i] == 7, "%d", p[i]);
}

/* The pager thread is the first to use a closed descriptor. */
static void close_all_during_prefetch(void)
{
    setenv("RUM_FAULT", "inline", 1);
    begin();
    char *p = rum_alloc(SIZE);
    fill(p, SIZE, 1);
    CHECK(rum_prefetch(p, SIZE / 8) == 0, "rum_prefetch");
    for (int i = STDERR_FILENO + 1; i < DESCRIPTORS; i++) close(i);
    for (;;) pause();
}

/* Where threads of the program bring pages themselves they need the descriptors. */
static void ends_with_words_where_it_needs_descriptors(void)
{
    in_child(close_all_and_read, SIGABRT, "RUM_FAULT=handler");
    in_child(close_all_during_prefetch, SIGABRT, "RUM_FAULT=handler");
}

/* What is remote isn't in a core, which would be as large as all of it. */
static void leaves_remote_memory_out_of_cores(void)
{
    begin();
    uintptr_t address = (uintptr_t)rum_alloc(SIZE), start, end;
    FILE *areas = fopen("/proc/self/smaps", "r");
    char line[512];
    int inside = 0, left_out = 0;
    while (fgets(line, sizeof line, areas) != NULL) {
        if (sscanf(line, "%zx-%zx ", &start, &end) == 2) inside = address >= start && address < end;
        if (inside && strncmp(line, "VmFlags:", 8) == 0) left_out = strstr(line, " dd") != NULL;
    }
    fclose(areas);
    CHECK(left_out, "it is dumped");
    finish();
}

static void warns_of_misspelt_settings(void)
{
    setenv("RUM_CAHCE", "1G", 1);
    setenv("RUM_SOMETHING", "else", 1);
    begin();
    finish();
}

static const struct test tests[] = {
    {"keeps_its_memory_to_the_last", keeps_its_memory_to_the_last},
    {"names_the_parents_memory_in_a_child", names_the_parents_memory_in_a_child},
    {"ends_with_words_where_it_needs_descriptors", ends_with_words_where_it_needs_descriptors},
    {"leaves_remote_memory_out_of_cores", leaves_remote_memory_out_of_cores},
    {"warns_of_misspelt_settings", warns_of_misspelt_settings},
    {"may_close_all_its_descriptors", may_close_all_its_descriptors},
    {"holds_none_of_the_programs_files", holds_none_of_the_programs_files},
    {"gets_its_signals_on_its_own_threads", gets_its_signals_on_its_own_threads},
    {"finds_everything_as_it_was", finds_everything_as_it_was},
    {"may_begin_while_a_library_is_opened", may_begin_while_a_library_is_opened},
};

int main(int argc, char **argv) { return RUN(tests); }
