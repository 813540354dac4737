// Fills an array, sums it twice, and prints both rates in pages per second as a line of JSON. Suite/ArrayLoops.cs is
// the same in C#. Usage: array MIB [rum_alloc]
#include <dlfcn.h>

#include "measure.h"

enum { PASSES = 2, PAGE_WORDS = 512 };

static void require(int condition, const char *error) {
    if (condition) return;
    fprintf(stderr, "array: %s\n", error);
    exit(1);
}

// librum.so is not linked, because it would replace madvise in the runs on malloc too.
static void *librum(const char *name) {
    void *library = dlopen("librum.so", RTLD_NOW), *function = library ? dlsym(library, name) : NULL;
    require(function != NULL, dlerror());
    return function;
}

static void *allocate_remote(size_t bytes) {
    int (*init)(const char *) = librum("rum_init");
    void *(*alloc)(size_t) = librum("rum_alloc");
    const char *(*last_error)(void) = librum("rum_last_error");
    void *memory = init(NULL) == 0 ? alloc(bytes) : NULL;
    require(memory != NULL, last_error());
    return memory;
}

int main(int argc, char **argv) {
    int remote = argc == 3 && strcmp(argv[2], "rum_alloc") == 0;
    require(argc == 2 + remote && strtol(argv[1], NULL, 10) > 0, "usage: array MIB [rum_alloc]");
    size_t bytes = (size_t)strtol(argv[1], NULL, 10) << 20, count = bytes / sizeof(uint64_t);
    // Volatile, so that each pass loads every word singly, as .NET does.
    volatile uint64_t *words = remote ? allocate_remote(bytes) : malloc(bytes);
    require(words != NULL, "out of memory");

    uint64_t expected = 0, begun = now_ns();
    for (size_t i = 0; i < count; i++) {
        uint64_t value = i * 0x9e3779b97f4a7c15u;
        words[i] = value;
        expected += value;
    }
    uint64_t filled = now_ns();
    for (int pass = 0; pass < PASSES; pass++) {
        uint64_t sum = 0;
        for (size_t i = 0; i < count; i++) sum += words[i];
        require(sum == expected, "wrong sum");
    }
    double pages = (double)count / PAGE_WORDS, scan_ns = (double)(now_ns() - filled) / PASSES;
    printf("{\"fill\":%.0f,\"scan\":%.0f}\n", pages * 1e9 / (double)(filled - begun), pages * 1e9 / scan_ns);
    if (!remote) free((void *)words);
    return remote ? ((int (*)(void))librum("rum_end"))() : 0;
}
