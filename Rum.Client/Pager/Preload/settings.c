#define _GNU_SOURCE
#include "settings.h"

#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>

#include "cpus.h"
#include "kernel.h"
#include "report.h"
#include "text.h"

enum { AT_LEAST = 128 << 10, SMALL = 16 << 20, JOB_BYTES = 48, GROWTH = 16, EXIT_USAGE = 2 };

#define JOB_PREFIX "RUM_RUN_JOB="

struct settings settings;

/* The word is in lower case, and the value in any. */
static int is_set(const char *name, const char *word)
{
    const char *value = text_variable(settings.environment, name);
    while (value != NULL && *word != 0 && (*value | ('a' - 'A')) == *word) value++, word++;
    return value != NULL && *value == 0 && *word == 0;
}

/* A number of bytes, or of K, M or G with an optional i, B or iB. Returns 0 if the text is none. */
static int parse_size(const char *text, size_t *bytes)
{
    while (*text == ' ' || *text == '+') text++;
    uint64_t number = text_take_number(&text);
    int shift = *text == 'K' ? 10 : *text == 'M' ? 20 : *text == 'G' ? 30 : 0;
    const char *rest = shift == 0 ? text : text + 1;
    if (shift != 0 && *rest == 'i') rest++;
    if (*rest == 'B') rest++;
    if (*rest != 0 || number > (uint64_t)INT64_MAX >> shift) return 0;
    *bytes = (size_t)number << shift;
    return 1;
}

/* The pager reads it too, and reports one that is invalid. */
static size_t read_limit(const char *name)
{
    const char *text = text_variable(settings.environment, name);
    size_t bytes = 0;
    if (text != NULL && parse_size(text, &bytes) && bytes / 4 < settings.small) settings.small = bytes / 4;
    return bytes;
}

static void read_sizes(void)
{
    const char *text = text_variable(settings.environment, "RUM_RUN_AT_LEAST");
    settings.at_least = AT_LEAST;
    if (text != NULL && *text != 0 && !parse_size(text, &settings.at_least)) {
        report_invalid("RUM_RUN_AT_LEAST", text, "bytes such as 128K");
        KERNEL(exit_group, EXIT_USAGE);
    }
    settings.small = SMALL;
    settings.evicts_early = read_limit("RUM_CACHE") != 0 || text_variable(settings.environment, "RUM_RUN_MAX_STALL");
    settings.memory = read_limit("RUM_RUN_MEMORY");
}

/* The name of a job starts with the id of its first process. Returns its variable. */
static char *name_job(char **environment)
{
    static char variable[sizeof JOB_PREFIX + JOB_BYTES] = JOB_PREFIX;
    char *name = variable + strlen(JOB_PREFIX);
    const char *inherited = text_variable(environment, "RUM_RUN_JOB"), *digits = name;
    uint64_t random = 0;
    if (inherited != NULL && *inherited != 0) text_copy(name, JOB_BYTES, inherited);
    else {
        if (KERNEL(getrandom, &random, sizeof random, GRND_NONBLOCK) < 0) random = (uintptr_t)&random;
        text_put_number(stpcpy(text_put_number(name, (uint64_t)KERNEL(getpid, 0)), "-"), random);
    }
    settings.job = name;
    settings.first = (int)text_take_number(&digits);
    return variable;
}

static int starts_with(const char *text, const char *prefix) { return strncmp(text, prefix, strlen(prefix)) == 0; }

/* The pager inherits no descriptors, so it reaches /dev/fd/N by way of this process. */
static char *copy_variable(char *to, const char *variable)
{
    char *end = stpcpy(to, variable), *file = starts_with(variable, "RUM_") ? strstr(to, "=/dev/fd/") : NULL;
    if (file == NULL) return end;
    end = text_put_number(stpcpy(file, "=/proc/"), (uint64_t)KERNEL(getpid, 0));
    return stpcpy(end, variable + (file - to) + strlen("=/dev"));
}

static int copy_environment(char **environment, const char *path)
{
    size_t count = 2, bytes = strlen(path) + 1;
    for (char **variable = environment; *variable != NULL; variable++, count++) bytes += strlen(*variable) + GROWTH;
    bytes += count * sizeof(char *);
    long start = KERNEL(mmap, NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (kernel_failed(start)) return 0;
    KERNEL(madvise, start, bytes, MADV_RANDOM);
    char **copy = settings.environment = (char **)start, *text = (char *)(copy + count);
    settings.path = text;
    text = stpcpy(text, path) + 1;
    *copy++ = name_job(environment);
    for (char **variable = environment; *variable != NULL; variable++) {
        if (starts_with(*variable, "LD_PRELOAD=") || starts_with(*variable, JOB_PREFIX)) continue;
        /* The job's helpers are .NET too, and these are meant for its programs. */
        if (starts_with(*variable, "COMPlus_")) continue;
        if (starts_with(*variable, "DOTNET_") && !starts_with(*variable, "DOTNET_ROOT=")) continue;
        *copy++ = text;
        text = copy_variable(text, *variable) + 1;
    }
    return 1;
}

/* Takes this library out of what children inherit. */
static void leave_children_alone(const char *list, char *own)
{
    const char *rest = own;
    while (*rest != 0 && *rest != ':' && *rest != ' ') rest++;
    while (own > list && own[-1] != ':' && own[-1] != ' ') own--;
    text_copy(own, SIZE_MAX, *rest == 0 ? rest : rest + 1);
}

const char *settings_read(char **environment, const char *program, const char *path)
{
    const char *slash = strrchr(program, '/');
    text_copy(settings.name, sizeof settings.name, slash == NULL ? program : slash + 1);
    settings.environment = environment;
    settings.maps = is_set("RUM_RUN_MMAP", "on");
    settings.statistics = is_set("RUM_RUN_STATS", "on");
    const char *report = text_variable(environment, "RUM_RUN_REPORT");
    settings.summarizes = settings.statistics || (report != NULL && *report != 0);
    settings.requires = is_set("RUM_RUN_REQUIRE", "on");
    settings.copies = is_set("RUM_PAGER", "copy");
    settings.has_shm = is_set("RUM_RUN_SHM", "on");
    cpus_remember();
    read_sizes();
    if (path == NULL || !copy_environment(environment, path))
        return "librum-preload.so cannot find its own file, or has no memory";
    settings.ends_container = KERNEL(getpid, 0) == 1 || KERNEL(getppid, 0) == 1;
    char *list = text_variable(environment, "LD_PRELOAD"), *own = list ? strstr(list, "librum-preload.so") : NULL;
    settings.children = own != NULL && (settings.is_starter || !is_set("RUM_RUN_CHILDREN", "off"));
    if (own != NULL && !settings.children) leave_children_alone(list, own);
    return NULL;
}
