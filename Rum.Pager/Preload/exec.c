#define _GNU_SOURCE
#include "exec.h"

#include <elf.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kernel.h"
#include "next.h"
#include "report.h"
#include "settings.h"

static const char *check_environment(char *const environment[])
{
    for (; environment != NULL && *environment != NULL; environment++)
        if (strncmp(*environment, "LD_PRELOAD=", strlen("LD_PRELOAD=")) == 0
            && strstr(*environment, "librum-preload.so") != NULL)
            return NULL;
    return "its environment lacks RUM's LD_PRELOAD; pass that and the RUM_ variables on";
}

static const char *check_loader(long file, const Elf64_Phdr *part)
{
    char path[256] = "";
    KERNEL(pread64, file, path, sizeof path - 1, part->p_offset);
    return strstr(path, "/ld-musl") == NULL ? NULL : "it uses musl; take RUM out of its LD_PRELOAD, and use rum swap";
}

static const char *check_format(long file)
{
    Elf64_Ehdr header = {0};
    if (KERNEL(pread64, file, &header, sizeof header, 0) <= 0 || memcmp(header.e_ident, ELFMAG, SELFMAG) != 0)
        return NULL;
    if (header.e_ident[EI_CLASS] != ELFCLASS64) return "it is a 32-bit program; use rum swap";
    for (size_t i = 0; i < header.e_phnum; i++) {
        Elf64_Phdr part = {0};
        if (KERNEL(pread64, file, &part, sizeof part, header.e_phoff + i * sizeof part) <= 0) return NULL;
        if (part.p_type == PT_INTERP) return check_loader(file, &part);
    }
    return "it is linked statically; use rum swap";
}

static const char *check_file(const char *path, const struct stat *status)
{
    if (((status->st_mode & S_ISUID) && status->st_uid != getuid())
        || ((status->st_mode & S_ISGID) && status->st_gid != getgid()))
        return "it is setuid or setgid, so it ignores LD_PRELOAD; use rum swap";
    /* The loader has no interpreter either. */
    long file = strstr(path, "/ld-linux") != NULL ? -1 : KERNEL(openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC);
    if (file < 0) return NULL;
    const char *why = check_format(file);
    KERNEL(close, file);
    return why;
}

static void warn(const char *name, const char *why)
{
    if (why != NULL) report_about(name, "a program starts without remote memory: ", why);
}

static void check_by_descriptor(char *const words[], char *const environment[])
{
    if (settings.children) warn(words != NULL && *words != NULL ? *words : "?", check_environment(environment));
}

int exec_execve(const char *path, char *const words[], char *const environment[])
{
    struct stat status = {0};
    /* A search of the PATH tries files that do not exist. */
    if (settings.children && KERNEL(newfstatat, AT_FDCWD, path, &status, 0) == 0 && S_ISREG(status.st_mode)
        && (status.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH))) {
        const char *why = check_file(path, &status);
        warn(path, why != NULL ? why : check_environment(environment));
    }
    return (int)with_errno(KERNEL(execve, path, words, environment));
}

EXPORT int execveat(int folder, const char *path, char *const words[], char *const environment[], int flags)
{
    check_by_descriptor(words, environment);
    return (int)with_errno(KERNEL(execveat, folder, path, words, environment, flags));
}

EXPORT int fexecve(int file, char *const words[], char *const environment[])
{
    NEXT(fexecve);
    check_by_descriptor(words, environment);
    return next(file, words, environment);
}
