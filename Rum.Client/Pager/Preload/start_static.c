#define _GNU_SOURCE
#include "start_static.h"

#include <fcntl.h>
#include <string.h>
#include <sys/wait.h>

#include "growth.h"
#include "program_code.h"
#include "settings.h"
#include "sites.h"

extern const Elf64_Dyn _DYNAMIC[] FROM_LINKER;

/* The dynamic section and the auxiliary vector are both such lists. */
static uint64_t value_of(const Elf64_Dyn *list, int tag)
{
    while (list->d_tag != 0 && list->d_tag != tag) list++;
    return list->d_tag == 0 ? 0 : list->d_un.d_val;
}

/* What the loader would do, except that the C library's functions stay unbound. */
static void relocate(void)
{
    const Elf64_Rela *entries = (const Elf64_Rela *)(__ehdr_start + value_of(_DYNAMIC, DT_RELA));
    for (size_t i = 0; i < value_of(_DYNAMIC, DT_RELASZ) / sizeof *entries; i++)
        if (ELF64_R_TYPE(entries[i].r_info) == R_X86_64_RELATIVE)
            *(char **)(__ehdr_start + entries[i].r_offset) = __ehdr_start + entries[i].r_addend;
    memset(__bss_start, 0, (size_t)(_end - __bss_start));
}

static const char *redirect(const Elf64_Dyn *facts)
{
    Elf64_Ehdr header = {0};
    struct image image = {"/proc/self/exe", (void *)value_of(facts, AT_PHDR), value_of(facts, AT_PHNUM), 0};
    long file = KERNEL(openat, AT_FDCWD, image.path, O_RDONLY);
    KERNEL(read, file, &header, sizeof header);
    KERNEL(close, file);
    image.bias = value_of(facts, AT_ENTRY) - header.e_entry;
    if (file < 0 || kernel_failed(KERNEL(madvise, (uintptr_t)image.parts & -(uintptr_t)PAGE, PAGE, MADV_POPULATE_READ)))
        return "its headers cannot be read; use rum swap";
    program_code_add(&image, 0);
    return sites_redirect(&image);
}

static __attribute__((noinline)) void begin(long *stack, const char *path)
{
    char **words = (char **)stack + 1, **environment = words + *stack + 1, **end = environment;
    while (*end != NULL) end++;
    library_keep_local();
    const char *why = settings_read(environment, *words == NULL ? "" : *words, path);
    if (why == NULL) why = redirect((const Elf64_Dyn *)(end + 1));
    if (why != NULL) growth_exempt(why);
    else growth_begin();
}

void start_static(long *stack, uintptr_t entry, const char *path, long helper)
{
    relocate();
    begin(stack, path);
    KERNEL(wait4, helper, NULL, __WALL, NULL);
    /* rdx is a function for atexit, of which there is none. */
    __asm__ volatile("mov %0, %%rsp; jmp *%1" : : "r"(stack), "r"(entry), "d"(0) : "memory");
    __builtin_unreachable();
}
