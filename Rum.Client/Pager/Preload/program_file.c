#define _GNU_SOURCE
#include "program_file.h"

#include <elf.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "kernel.h"

enum { INTERPRETERS_MAX = 4, LINE_BYTES = 256 };

union front {
    Elf64_Ehdr header;
    char line[LINE_BYTES + 1];
};

/* A loader has no interpreter either, but it is a library. */
static int is_library(long file, const Elf64_Phdr *dynamic)
{
    Elf64_Dyn tags[32] = {0};
    KERNEL(pread64, file, tags, sizeof tags - sizeof *tags, dynamic->p_offset);
    for (const Elf64_Dyn *tag = tags; tag->d_tag != DT_NULL; tag++)
        if (tag->d_tag == DT_SONAME) return 1;
    return 0;
}

static enum program_kind kind_of_elf(long file, const Elf64_Ehdr *header)
{
    if (header->e_ident[EI_CLASS] != ELFCLASS64 || header->e_machine != EM_X86_64) return PROGRAM_FOREIGN;
    for (size_t i = 0; i < header->e_phnum; i++) {
        Elf64_Phdr part = {0};
        KERNEL(pread64, file, &part, sizeof part, header->e_phoff + i * sizeof part);
        if (part.p_type == PT_INTERP || (part.p_type == PT_DYNAMIC && is_library(file, &part))) return PROGRAM_DYNAMIC;
    }
    /* A traced program would not gain its capabilities. */
    int is_privileged = KERNEL(geteuid, 0) != 0 && KERNEL(fgetxattr, file, "security.capability", NULL, 0) > 0;
    return is_privileged ? PROGRAM_PRIVILEGED : PROGRAM_STATIC;
}

/* The path may lie in the front that is read. */
static enum program_kind read_front(const char *path, union front *front)
{
    struct stat status = {0};
    if (KERNEL(newfstatat, AT_FDCWD, path, &status, 0) != 0 || !S_ISREG(status.st_mode)
        || !(status.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)))
        return PROGRAM_NONE;
    if (((status.st_mode & S_ISUID) && status.st_uid != KERNEL(getuid, 0))
        || ((status.st_mode & S_ISGID) && status.st_gid != KERNEL(getgid, 0)))
        return PROGRAM_PRIVILEGED;
    /* The loader of musl has no library name. */
    long file = strstr(path, "/ld-musl") != NULL ? -1 : KERNEL(openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC);
    memset(front, 0, sizeof *front);
    if (file < 0) return PROGRAM_DYNAMIC;
    KERNEL(pread64, file, front, LINE_BYTES, 0);
    enum program_kind kind =
        memcmp(front->line, ELFMAG, SELFMAG) == 0 ? kind_of_elf(file, &front->header) : PROGRAM_DYNAMIC;
    KERNEL(close, file);
    return kind;
}

static const char *first_word(char *line)
{
    while (*line == ' ' || *line == '\t') line++;
    char *end = line;
    while (*end != 0 && *end != ' ' && *end != '\t' && *end != '\n') end++;
    *end = 0;
    return line;
}

enum program_kind program_file_kind(const char *path)
{
    union front front;
    enum program_kind kind = read_front(path, &front);
    for (int i = 0; i < INTERPRETERS_MAX && kind == PROGRAM_DYNAMIC && strncmp(front.line, "#!", 2) == 0; i++)
        kind = read_front(first_word(front.line + 2), &front);
    return kind;
}
