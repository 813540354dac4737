/*
 * The JVM limits its heap to a quarter of local memory. Its collectors take a higher limit as permission to collect
 * less often, so the heap starts at the usual limit and grows only with the live data.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "runtimes.h"

/* References double in size above 32 GiB, and class-data archives then no longer fit. */
enum { COMPRESSED_MIB = 30 << 10, SMALL_HEAP_MIB = 126 };

/* G1 divides its heap into about REGIONS parts. */
enum { YOUNG_MIB = 256, REGIONS = 2048, REGION_MIB_MAX = 32, ADDED_MAX = 8 };

/* JavaVMOption and JavaVMInitArgs of jni.h. The launcher has expanded argument files and JDK_JAVA_OPTIONS. */
struct option {
    const char *text;
    void *extra;
};
struct arguments {
    int version, count;
    struct option *options;
    unsigned char ignores_unknown;
};

typedef int creator(void **, void **, struct arguments *);

static creator *next;

#define MENTIONS(text, ...) runtimes_mentions(text, (const char *const[]){__VA_ARGS__, NULL})

/* Appends options and the files that they name. Returns 0 if one of those cannot be read. */
static int collect(FILE *all, const char *options)
{
    static const char *const files[] = {"-XX:Flags=", "-XX:VMOptionsFile="};
    if (options == NULL) return 1;
    fprintf(all, "%s\n", options);
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        const char *name = strstr(options, files[i]);
        if (name == NULL) continue;
        char path[PATH_MAX];
        name += strlen(files[i]);
        snprintf(path, sizeof path, "%.*s", (int)strcspn(name, " \t\n"), name);
        char *text = runtimes_read(path);
        int is_complete = text != NULL && strstr(text, files[0]) == NULL;
        if (is_complete) fprintf(all, "%s\n", text);
        free(text);
        if (!is_complete) return 0;
    }
    return 1;
}

/* jlink --add-options stores a resource named "options" in lib/modules, whose index ends with a table of names. */
static int has_linked_options(void)
{
    struct {
        uint32_t magic, version, flags, resources, table_length, locations_bytes, names_bytes;
    } header;
    Dl_info jvm;
    char path[PATH_MAX];
    const char *slash = dladdr((void *)next, &jvm) == 0 ? NULL : strrchr(jvm.dli_fname, '/');
    if (slash == NULL) return 0;
    snprintf(path, sizeof path, "%.*s/../modules", (int)(slash - jvm.dli_fname), jvm.dli_fname);
    FILE *image = fopen(path, "re");
    if (image == NULL) return 0;
    char *names = fread(&header, sizeof header, 1, image) == 1 ? malloc(header.names_bytes) : NULL;
    int found = names != NULL && fseek(image, 8L * header.table_length + header.locations_bytes, SEEK_CUR) == 0
                && memmem(names, fread(names, 1, header.names_bytes, image), "\0options", sizeof "\0options") != NULL;
    free(names);
    fclose(image);
    return found;
}

/* All of the user's options as one text, for the caller to free; NULL if some are unknown. */
static char *read_options(const struct arguments *given)
{
    char *text = NULL;
    size_t length;
    FILE *all = open_memstream(&text, &length);
    if (all == NULL) return NULL;
    int is_complete = collect(all, getenv("JAVA_TOOL_OPTIONS")) && collect(all, getenv("_JAVA_OPTIONS"));
    for (int i = 0; i < given->count; i++) {
        const char *option = given->options[i].text;
        /* The JDK's own tools, such as javac, have -Xms8m built in. */
        if (strncmp(option, "-X", 2) == 0 && strcmp(option, "-Xms8m") != 0) is_complete &= collect(all, option);
    }
    fclose(all);
    if (is_complete && !has_linked_options()) return text;
    free(text);
    return NULL;
}

static int keeps_defaults(const char *user)
{
    return MENTIONS(user, "-Xmx", "-Xms", "-Xmn", "MaxHeapSize", "MinHeapSize", "InitialHeapSize", "NewSize=",
                    "OldSize", "MaxRAM", "MinRAM", "InitialRAM", "ErgoHeapSizeLimit", "AggressiveHeap")
           /* These heaps cannot be paged, or would fill any limit with garbage. */
           || MENTIONS(user, "+UseZGC", "+UseShenandoahGC", "+UseEpsilonGC", "+UseConcMarkSweepGC", "+UseLargePages",
                       "+AlwaysPreTouch", "+DisableExplicitGC", "+ExplicitGCInvokes", "AllocateHeapAt", "-Xshare:dump");
}

/* The JVM's default limit for the heap, and so for direct buffers. It takes half of a small machine. */
static size_t default_mib(const struct heap_sizes *sizes)
{
    return MIN(MAX(sizes->seen / 4, MIN(sizes->seen / 2, SMALL_HEAP_MIB)), COMPRESSED_MIB);
}

static size_t usual_mib(const struct heap_sizes *sizes) { return MIN(sizes->local / 4, COMPRESSED_MIB); }

/* A heap that starts large would otherwise spread short-lived objects over most of it. */
static size_t young_mib(const struct heap_sizes *sizes)
{
    return MAX(usual_mib(sizes) / 6, MIN(usual_mib(sizes) / 3, YOUNG_MIB));
}

/* Other collectors ignore the options for G1. */
static void choose_options(FILE *to, const char *user, const struct heap_sizes *sizes)
{
    size_t usual = usual_mib(sizes), region = MAX(1, MIN(sizes->local / 4 / REGIONS, REGION_MIB_MAX));
    fprintf(to, "-Xmx%zum", MIN(sizes->heap, COMPRESSED_MIB));
    /* Only this limit makes the JVM free the direct buffers that a program has dropped. */
    if (!MENTIONS(user, "MaxDirectMemorySize")) fprintf(to, " -XX:MaxDirectMemorySize=%zum", default_mib(sizes));
    fprintf(to, " -Xms%zum", usual);
    if (!MENTIONS(user, "NewRatio", "NewSizePercent")) fprintf(to, " -XX:MaxNewSize=%zum", young_mib(sizes));
    if (!MENTIONS(user, "G1HeapRegionSize")) fprintf(to, " -XX:G1HeapRegionSize=%zum", region);
    if (!MENTIONS(user, "G1ExpandBy"))
        fputs(" -XX:+UnlockExperimentalVMOptions -XX:G1ExpandByPercentOfAvailable=0", to);
}

static int create_larger(void **machine, void **environment, struct arguments *given)
{
    static char added[256];
    struct heap_sizes sizes;
    char *user = given->version >= JNI_1_2 && runtimes_measure(&sizes) ? read_options(given) : NULL;
    FILE *text = user == NULL || keeps_defaults(user) ? NULL : fmemopen(added, sizeof added, "w");
    if (text != NULL) choose_options(text, user, &sizes);
    free(user);
    if (text == NULL || fclose(text) != 0) return next(machine, environment, given);
    struct option options[given->count + ADDED_MAX];
    struct arguments all = {given->version, 0, options, given->ignores_unknown};
    for (int i = 0; i < given->count; i++) options[all.count++] = given->options[i];
    for (char *rest = added; rest != NULL;) options[all.count++] = (struct option){strsep(&rest, " "), NULL};
    int error = next(machine, environment, &all);
    if (error == 0) runtimes_watch_java(*machine, *environment, usual_mib(&sizes) * 5 / 4, young_mib(&sizes));
    return error;
}

void *runtimes_wrap_java(void *create)
{
    if (next != NULL) return create;
    next = (creator *)create;
    return (void *)create_larger;
}
