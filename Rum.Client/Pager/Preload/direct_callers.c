#define _GNU_SOURCE
#include "direct_callers.h"

#include <link.h>
#include <string.h>

#include "callers.h"
#include "kernel.h"
#include "mover.h"
#include "settings.h"
#include "sites.h"

static struct image image_of(const struct dl_phdr_info *object, const char *path)
{
    return (struct image){path, object->dlpi_phdr, object->dlpi_phnum, object->dlpi_addr};
}

static int has_note_of_go(const char *notes, size_t bytes)
{
    for (size_t at = 0; at + sizeof(Elf64_Nhdr) + sizeof "Go" <= bytes;) {
        const Elf64_Nhdr *note = (const Elf64_Nhdr *)(notes + at);
        if (memcmp(note + 1, "Go", sizeof "Go") == 0) return 1;
        at += sizeof *note + ((note->n_namesz + 3ul) & ~3ul) + ((note->n_descsz + 3ul) & ~3ul);
    }
    return 0;
}

static int needs_libraries(const Elf64_Dyn *tags)
{
    while (tags->d_tag != DT_NULL && tags->d_tag != DT_NEEDED) tags++;
    return tags->d_tag == DT_NEEDED;
}

/* Whether it names neither malloc nor operator new. A program with many names is taken for one in C or C++. */
static int has_own_allocator(const struct dl_phdr_info *program, const Elf64_Dyn *tags)
{
    enum { NAMES_BYTES_MAX = 16 << 10 };
    const char *names = NULL;
    size_t bytes = 0;
    for (; tags->d_tag != DT_NULL; tags++) {
        if (tags->d_tag == DT_STRTAB) names = (const char *)tags->d_un.d_ptr;
        if (tags->d_tag == DT_STRSZ) bytes = tags->d_un.d_val;
    }
    if (names == NULL || bytes > NAMES_BYTES_MAX) return 0;
    /* Only glibc's loader relocates the address. */
    if (settings.musl || callers_part_at(program, names) == NULL) return 0;
    for (size_t at = 0; at < bytes; at += strlen(names + at) + 1)
        if (strcmp(names + at, "malloc") == 0 || strcmp(names + at, "_Znwm") == 0) return 0;
    return 1;
}

/* The program comes first. If it has a C library, Go maps its memory through that, and is paged in any case. */
static int redirect_program(struct dl_phdr_info *program, size_t size, void *why)
{
    (void)size;
    int is_direct = 0;
    for (const Elf64_Phdr *part = program->dlpi_phdr; part < program->dlpi_phdr + program->dlpi_phnum; part++) {
        void *start = (void *)(program->dlpi_addr + part->p_vaddr);
        if (part->p_type == PT_DYNAMIC) settings.has_library = needs_libraries(start);
        if (part->p_type == PT_DYNAMIC) is_direct |= has_own_allocator(program, start);
        if (part->p_type == PT_NOTE && callers_part_at(program, start) != NULL)
            is_direct |= has_note_of_go(start, part->p_memsz);
    }
    struct image image = image_of(program, "/proc/self/exe");
    const char *failure = is_direct || !settings.has_library ? sites_redirect(&image) : NULL;
    if (!settings.has_library) *(const char **)why = failure;
    return 1;
}

static int redirect_musl(struct dl_phdr_info *library, size_t size, void *why)
{
    (void)size;
    /* It is the caller of this function. */
    if (callers_part_at(library, __builtin_return_address(0)) == NULL) return 0;
    uintptr_t cleared_at_exit = 0;
    if (KERNEL(prctl, PR_GET_TID_ADDRESS, &cleared_at_exit) == 0) mover_keep_local(cleared_at_exit);
    struct image image = image_of(library, library->dlpi_name);
    *(const char **)why = sites_redirect(&image);
    return 1;
}

const char *direct_callers_redirect(void)
{
    const char *why = NULL;
    if (settings.musl) dl_iterate_phdr(redirect_musl, &why);
    if (why == NULL) dl_iterate_phdr(redirect_program, &why);
    return why;
}
