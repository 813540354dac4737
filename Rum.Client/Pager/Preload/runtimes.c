/* What the runtimes have in common: the sizes, and the hook through which their launchers reach this library. */
#define _GNU_SOURCE
#include "runtimes.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "callers.h"
#include "faults.h"
#include "kernel.h"
#include "limit.h"
#include "report.h"

/* musl lacks it. */
#pragma weak dladdr1

/* Collectors have tables in proportion to the limit, and a program that leaks should still fail. */
enum { HEAP_FACTOR = 16, HEAP_MIB_MIN = 8 << 10, HEAP_MIB_MAX = 4 << 20, TEXT_BYTES_MAX = 1 << 20, EXIT_USAGE = 2 };

/* A collector that is tuned for less would do little else. */
enum { TUNED_MIB_MIN = 256 };

static int enabled;

char *runtimes_read(const char *path)
{
    struct stat status;
    /* Reading a pipe would take its contents from the runtime. */
    FILE *file = stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "re") : NULL;
    if (file == NULL) return NULL;
    char *text = NULL;
    size_t length = 0;
    FILE *copy = open_memstream(&text, &length);
    for (int byte, count = 0; copy != NULL && count < TEXT_BYTES_MAX && (byte = getc(file)) != EOF; count++)
        putc(byte == 0 ? ' ' : byte, copy);
    if (copy != NULL) fclose(copy);
    fclose(file);
    return text;
}

int runtimes_mentions(const char *text, const char *const words[])
{
    for (; text != NULL && *words != NULL; words++)
        if (strstr(text, *words) != NULL) return 1;
    return 0;
}

static int is_limited(int resource)
{
    struct rlimit limit;
    return getrlimit(resource, &limit) != 0 || limit.rlim_cur != RLIM_INFINITY;
}

int runtimes_measure(struct heap_sizes *sizes)
{
    /* Under these limits a runtime could not even reserve the larger heap. */
    int faults = is_limited(RLIMIT_AS) || is_limited(RLIMIT_DATA) ? -1 : faults_open(0);
    if (faults < 0) return 0;
    close(faults);
    sizes->machine = (size_t)sysconf(_SC_PHYS_PAGES) * PAGE >> 20;
    sizes->seen = limit_hard_bytes() >> 20;
    sizes->local = MAX(limit_bytes() >> 20, MIN(sizes->seen, TUNED_MIB_MIN));
    size_t heap = HEAP_FACTOR * sizes->seen;
    sizes->heap = heap < HEAP_MIB_MIN ? HEAP_MIB_MIN : heap > HEAP_MIB_MAX ? HEAP_MIB_MAX : heap;
    return sizes->heap > sizes->seen;
}

void runtimes_begin(void)
{
    runtimes_forget_dotnet();
    const char *value = getenv("RUM_RUN_HEAP_SIZING");
    enabled = value == NULL || *value == 0 || strcasecmp(value, "on") == 0;
    if (enabled) {
        runtimes_size_node();
        runtimes_size_dask();
    } else if (strcasecmp(value, "off") != 0) {
        report_invalid("RUM_RUN_HEAP_SIZING", value, "on or off");
        _exit(EXIT_USAGE);
    }
}

static int protection_at(const struct dl_phdr_info *library, const void *address)
{
    const Elf64_Phdr *part = callers_part_at(library, address);
    Elf64_Word flags = part == NULL ? 0 : part->p_flags;
    return PROT_READ | (flags & PF_W ? PROT_WRITE : 0) | (flags & PF_X ? PROT_EXEC : 0);
}

/* A launcher looks the function up in the library itself, past any preloaded one. So that symbol table is changed. */
static void redirect(const struct dl_phdr_info *library, const char *name, void *(*wrap)(void *))
{
    void *handle = dlopen(library->dlpi_name, RTLD_LAZY | RTLD_NOLOAD);
    if (handle == NULL) return;
    void *function = dlsym(handle, name);
    dlclose(handle);
    Dl_info place;
    ElfW(Sym) *symbol = NULL;
    if (function == NULL || dladdr1(function, &place, (void **)&symbol, RTLD_DL_SYMENT) == 0 || symbol == NULL
        || library->dlpi_addr + symbol->st_value != (uintptr_t)function)
        return;
    uintptr_t page = (uintptr_t)&symbol->st_value & -(uintptr_t)PAGE;
    int protection = protection_at(library, symbol);
    if (KERNEL(mprotect, page, PAGE, protection | PROT_WRITE) != 0) return;
    symbol->st_value = (uintptr_t)wrap(function) - library->dlpi_addr;
    KERNEL(mprotect, page, PAGE, protection);
}

void runtimes_add_library(const struct dl_phdr_info *library)
{
    const char *file = enabled && dladdr1 != NULL ? strrchr(library->dlpi_name, '/') : NULL;
    if (file == NULL) return;
    if (strcmp(file, "/libcoreclr.so") == 0) redirect(library, "coreclr_initialize", runtimes_wrap_dotnet);
    if (strcmp(file, "/libjvm.so") == 0) redirect(library, "JNI_CreateJavaVM", runtimes_wrap_java);
}
