#define _GNU_SOURCE
#include "settings.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "callers.h"
#include "child.h"
#include "family.h"
#include "helper.h"
#include "next.h"
#include "remote.h"

enum { AT_LEAST = 128 << 10, SMALL = 32 << 10, VARIABLES_MAX = 64, EXIT_USAGE = 2 };

struct settings settings = {.at_least = SIZE_MAX};

static char *variables[VARIABLES_MAX];
static int count;

static int is_on(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && strcmp(value, "on") == 0;
}

/* A number of bytes, or of K, M or G with an optional i, B or iB. */
static size_t read_size(const char *name, size_t unset)
{
    const char *text = getenv(name);
    char *end;
    if (text == NULL || *text == 0) return unset;
    unsigned long long number = strtoull(text, &end, 10);
    int shift = *end == 'K' ? 10 : *end == 'M' ? 20 : *end == 'G' ? 30 : 0;
    const char *rest = shift == 0 ? end : end + 1;
    if (shift != 0 && *rest == 'i') rest++;
    if (*rest == 'B') rest++;
    if (end != text && *rest == 0 && number <= (unsigned long long)INT64_MAX >> shift) return (size_t)number << shift;
    fprintf(stderr, "rum: the environment variable %s is '%s'; expected bytes such as 128K\n", name, text);
    _exit(EXIT_USAGE);
}

static void copy_variables(void)
{
    for (char **variable = environ; variable != NULL && *variable != NULL && count < VARIABLES_MAX; variable++) {
        size_t bytes = strlen(*variable) + 1;
        if (strncmp(*variable, "RUM_", 4) != 0 || strncmp(*variable, "RUM_RUN_", 8) == 0
            || strchr(*variable, '=') == NULL)
            continue;
        char *copy = next()->malloc(bytes);
        if (copy != NULL) variables[count++] = memcpy(copy, *variable, bytes);
    }
}

void settings_each(void (*each)(const char *name, const char *value))
{
    for (int i = 0; i < count; i++) {
        char *equals = strchr(variables[i], '=');
        *equals = 0;
        each(variables[i], equals + 1);
        *equals = '=';
    }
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

/* The loader has done its work now, and main and most constructors are yet to come. */
__attribute__((constructor)) static void begin(void)
{
    settings.maps = is_on("RUM_RUN_MMAP");
    settings.tells = is_on("RUM_RUN_STATS");
    settings.requires = is_on("RUM_RUN_REQUIRE");
    const char *faults = getenv("RUM_FAULT");
    settings.chooses_faults = faults != NULL && *faults != 0;
    size_t at_least = read_size("RUM_RUN_AT_LEAST", AT_LEAST);
    copy_variables();
    child_watch();
    callers_find();
    const char *children = getenv("RUM_RUN_CHILDREN");
    if (children != NULL && strcmp(children, "off") == 0) leave_children_alone();
    /* Who wants small allocations, too, has one soon, perhaps where the loader makes it: no time to begin. */
    settings.maps_under_locks = settings.maps && !(family_serves() && is_library_c((void *)next()->malloc));
    if (at_least < SMALL || settings.requires || settings.maps_under_locks) remote_begin();
    if (settings.maps_under_locks) helper_begin();
    settings.at_least = at_least;
}
