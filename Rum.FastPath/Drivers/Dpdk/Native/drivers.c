/*
 * A shared build of DPDK loads every driver in its folder, about 190, and has no option against that. So while it
 * starts, its own calls of readdir go through a filter. Only the EAL's import table is changed. If that is not
 * possible, it loads them all.
 */
#include <dirent.h>
#include <dlfcn.h>
#include <glob.h>
#include <limits.h>
#include <link.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "start.h"

static const char *wanted_drivers;

static bool is_unwanted(const char *file)
{
    static const char prefix[] = "librte_";
    const char *suffix = strstr(file, ".so");
    if (!wanted_drivers || !suffix || strncmp(file, prefix, sizeof prefix - 1) != 0) return false;
    const char *name = file + sizeof prefix - 1;
    char entry[NAME_MAX + 3];
    (void)snprintf(entry, sizeof entry, ":%.*s:", (int)(suffix - name), name);
    return strstr(wanted_drivers, entry) == NULL;
}

static struct dirent *read_wanted(DIR *folder)
{
    struct dirent *entry = readdir(folder);
    while (entry && is_unwanted(entry->d_name)) entry = readdir(folder);
    return entry;
}

static uintptr_t dynamic_value(const struct link_map *library, long tag)
{
    for (const ElfW(Dyn) *entry = library->l_ld; entry->d_tag != DT_NULL; entry++)
        if (entry->d_tag == tag) return entry->d_un.d_val;
    return 0;
}

/* NOLINTBEGIN(performance-no-int-to-ptr): ELF stores addresses as numbers. */
static void **find_readdir(const struct link_map *library)
{
    const ElfW(Rela) *imports = (const void *)dynamic_value(library, DT_JMPREL);
    const ElfW(Sym) *symbols = (const void *)dynamic_value(library, DT_SYMTAB);
    const char *names = (const char *)dynamic_value(library, DT_STRTAB);
    if ((uintptr_t)imports <= library->l_addr || !symbols || !names) return NULL;
    for (size_t i = 0; i < dynamic_value(library, DT_PLTRELSZ) / sizeof *imports; i++) {
        const char *name = names + symbols[ELF64_R_SYM(imports[i].r_info)].st_name;
        if (strcmp(name, "readdir") == 0 || strcmp(name, "readdir64") == 0)
            return (void **)(library->l_addr + imports[i].r_offset);
    }
    return NULL;
}
/* NOLINTEND(performance-no-int-to-ptr) */

struct place {
    uintptr_t page, page_bytes;
    bool read_only;
};

/* The loader protects the whole pages of a library's RELRO segment. */
static int check_relro(struct dl_phdr_info *library, size_t size, void *argument)
{
    (void)size;
    struct place *place = argument;
    for (int i = 0; i < library->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &library->dlpi_phdr[i];
        uintptr_t start = library->dlpi_addr + segment->p_vaddr, end = place->page + place->page_bytes;
        if (segment->p_type == PT_GNU_RELRO && start < end && end <= start + segment->p_memsz) place->read_only = true;
    }
    return place->read_only;
}

void filter_drivers(const void *symbol, const char *wanted)
{
    Dl_info found;
    struct link_map *library = NULL;
    if (wanted == wanted_drivers) return;
    wanted_drivers = wanted;
    if (!dladdr1(symbol, &found, (void **)&library, RTLD_DL_LINKMAP)) return;
    void **import = find_readdir(library);
    if (!import) return;
    struct place place = { .page_bytes = (uintptr_t)sysconf(_SC_PAGESIZE) };
    char *page = (char *)import - (uintptr_t)import % place.page_bytes;
    place.page = (uintptr_t)page;
    dl_iterate_phdr(check_relro, &place);
    if (place.read_only && mprotect(page, place.page_bytes, PROT_READ | PROT_WRITE) != 0) return;
    *import = wanted ? (void *)read_wanted : (void *)readdir;
    if (place.read_only) (void)mprotect(page, place.page_bytes, PROT_READ);
}

void load_drivers(const char *folder, const char *pattern)
{
    char files[PATH_MAX];
    glob_t found;
    (void)snprintf(files, sizeof files, "%s/librte_%s.so.*", folder, pattern);
    if (glob(files, 0, NULL, &found) != 0) return;
    for (size_t i = 0; i < found.gl_pathc; i++) (void)dlopen(found.gl_pathv[i], RTLD_NOW);
    globfree(&found);
}
