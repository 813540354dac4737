#define _GNU_SOURCE
#include "settings.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <unistd.h>

#include "kernel.h"

enum { AT_LEAST = 128 << 10, SMALL = 16 << 20, JOB_BYTES = 48, GROWTH = 16, EXIT_USAGE = 2 };

struct settings settings;

static int is_set(const char *name, const char *word)
{
    const char *value = getenv(name);
    return value != NULL && strcasecmp(value, word) == 0;
}

/* A number of bytes, or of K, M or G with an optional i, B or iB. Returns 0 if the text is none. */
static int parse_size(const char *text, size_t *bytes)
{
    char *end;
    unsigned long long number = strtoull(text, &end, 10);
    int shift = *end == 'K' ? 10 : *end == 'M' ? 20 : *end == 'G' ? 30 : 0;
    const char *rest = shift == 0 ? end : end + 1;
    if (shift != 0 && *rest == 'i') rest++;
    if (*rest == 'B') rest++;
    if (end == text || *rest != 0 || number > (unsigned long long)INT64_MAX >> shift) return 0;
    *bytes = (size_t)number << shift;
    return 1;
}

static void read_sizes(void)
{
    const char *text = getenv("RUM_RUN_AT_LEAST");
    settings.at_least = AT_LEAST;
    if (text != NULL && *text != 0 && !parse_size(text, &settings.at_least)) {
        fprintf(stderr, "rum: the environment variable RUM_RUN_AT_LEAST is '%s'; expected bytes such as 128K\n", text);
        _exit(EXIT_USAGE);
    }
    /* The pager reads these too, and reports one that is invalid. */
    static const char *const limits[] = {"RUM_CACHE", "RUM_RUN_MEMORY"};
    settings.small = SMALL;
    for (size_t i = 0, bytes; i < sizeof limits / sizeof *limits; i++) {
        text = getenv(limits[i]);
        if (text != NULL && parse_size(text, &bytes) && bytes / 4 < settings.small) settings.small = bytes / 4;
    }
}

/* The name of a job starts with the id of its first process. */
static void name_job(void)
{
    static char name[JOB_BYTES];
    const char *inherited = getenv("RUM_RUN_JOB");
    unsigned long long random = 0;
    if (inherited != NULL && *inherited != 0) snprintf(name, sizeof name, "%s", inherited);
    else {
        if (getrandom(&random, sizeof random, GRND_NONBLOCK) < 0) random = (uintptr_t)&random;
        snprintf(name, sizeof name, "%d-%llx", (int)getpid(), random);
    }
    settings.job = name;
    settings.first = (int)strtol(name, NULL, 10);
    /* Not setenv, which a shell replaces with one that is not ready yet. */
    int (*set)(const char *, const char *, int) = (int (*)(const char *, const char *, int))dlsym(RTLD_NEXT, "setenv");
    if (inherited == NULL || *inherited == 0) set("RUM_RUN_JOB", name, 1);
}

/* The pager inherits no descriptors, so it reaches /dev/fd/N by way of this process. */
static char *copy_variable(char *to, const char *variable)
{
    const char *file = strstr(variable, "=/dev/fd/");
    if (file == NULL || strncmp(variable, "RUM_", strlen("RUM_")) != 0) return stpcpy(to, variable);
    return to + sprintf(to, "%.*s=/proc/%d%s", (int)(file - variable), variable, (int)getpid(), file + strlen("=/dev"));
}

static int copy_environment(void)
{
    size_t count = 1, bytes = PATH_MAX;
    for (char **variable = environ; *variable != NULL; variable++, count++) bytes += strlen(*variable) + GROWTH;
    bytes += count * sizeof(char *);
    char **copy = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    Dl_info own;
    if (copy == MAP_FAILED || dladdr(&settings, &own) == 0) return 0;
    KERNEL(madvise, copy, bytes, MADV_RANDOM);
    char *text = (char *)(copy + count);
    settings.path = realpath(own.dli_fname, text);
    settings.environment = copy;
    text += PATH_MAX;
    for (char **variable = environ; *variable != NULL; variable++) {
        if (strncmp(*variable, "LD_PRELOAD=", strlen("LD_PRELOAD=")) == 0) continue;
        *copy++ = text;
        text = copy_variable(text, *variable) + 1;
    }
    return settings.path != NULL;
}

/* Takes this library out of what children inherit. */
static void leave_children_alone(void)
{
    char *list = getenv("LD_PRELOAD"), *own = list == NULL ? NULL : strstr(list, "librum-preload.so");
    if (own == NULL) return;
    char *end = own + strcspn(own, ": ");
    while (own > list && own[-1] != ':' && own[-1] != ' ') own--;
    memmove(own, *end == 0 ? end : end + 1, strlen(*end == 0 ? end : end + 1) + 1);
    if (*list == 0) unsetenv("LD_PRELOAD");
}

int settings_read(void)
{
    settings.maps = is_set("RUM_RUN_MMAP", "on");
    settings.statistics = is_set("RUM_RUN_STATS", "on");
    settings.requires = is_set("RUM_RUN_REQUIRE", "on");
    settings.copies = is_set("RUM_PAGER", "copy");
    snprintf(settings.name, sizeof settings.name, "%s", program_invocation_short_name);
    read_sizes();
    name_job();
    settings.ends_container = getpid() == 1 || getppid() == 1;
    if (is_set("RUM_RUN_CHILDREN", "off")) leave_children_alone();
    const char *preloaded = getenv("LD_PRELOAD");
    settings.children = preloaded != NULL && strstr(preloaded, "librum-preload.so") != NULL;
    return copy_environment();
}
