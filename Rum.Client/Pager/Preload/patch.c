#define _GNU_SOURCE
#include "patch.h"

#include <dlfcn.h>
#include <link.h>
#include <string.h>
#include <sys/mman.h>

#include "ending.h"
#include "exec.h"
#include "fork.h"
#include "kernel.h"
#include "mappings.h"
#include "runtimes.h"
#include "sites.h"

enum { CALL = 0xe8, CALL_BYTES = 5 };

/* The loader of musl, which lacks them, must accept this library too. */
extern void *__curbrk __attribute__((weak));
#pragma weak dladdr1

static void *own_mmap(void *address, size_t length, int protection, int flags, int file, off_t offset)
{
    void *caller = __builtin_return_address(0);
    if (protection & PROT_WRITE) runtimes_note_mapping(length, caller);
    return (void *)with_errno(mappings_mmap(address, length, protection, flags, file, offset, caller));
}

static int own_munmap(void *address, size_t length) { return (int)with_errno(mappings_munmap(address, length)); }

static int own_mprotect(void *address, size_t length, int protection)
{
    if (protection & PROT_WRITE) runtimes_note_mapping(length, __builtin_return_address(0));
    return (int)with_errno(mappings_mprotect(address, length, protection));
}

static void *own_mremap(void *address, size_t before, size_t length, int flags, void *wanted)
{
    return (void *)with_errno(mappings_mremap(address, before, length, flags, wanted));
}

static int own_madvise(void *address, size_t length, int advice)
{
    return (int)with_errno(mappings_madvise(address, length, advice));
}

static int own_brk(void *end)
{
    __curbrk = (void *)mappings_brk((size_t)end);
    return (int)with_errno(__curbrk < end ? -ENOMEM : 0);
}

/* posix_spawn and the other exec functions call it too. */
static int own_execve(const char *path, char *const words[], char *const environment[])
{
    return (int)with_errno(exec_finish(exec_prepare(path, environment), path, words, environment));
}

/* exit ends here too. */
static _Noreturn void own_exit(int status)
{
    ending_prepare();
    for (;;) KERNEL(exit_group, status);
}

/* The replacements make the system call themselves, so the original code is not needed again. */
static int redirect(unsigned char *function, void *replacement)
{
    unsigned char jump[] = {0x48, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xe0}; /* movabs $ADDRESS, %rax; jmp *%rax */
    memcpy(jump + 2, &replacement, sizeof replacement);
    return function != NULL && sites_overwrite(function, jump, sizeof jump);
}

/* _Fork itself is needed, so fork's calls of it are changed instead. */
static int redirect_call(unsigned char *caller, void *callee, void *replacement)
{
    Dl_info info;
    ElfW(Sym) *symbol = NULL;
    int found = 0;
    if (caller == NULL || dladdr1(caller, &info, (void **)&symbol, RTLD_DL_SYMENT) == 0 || symbol == NULL) return 0;
    for (unsigned char *at = caller; at + CALL_BYTES <= caller + symbol->st_size; at++) {
        int32_t distance;
        memcpy(&distance, at + 1, sizeof distance);
        intptr_t next = (intptr_t)at + CALL_BYTES, wanted = (intptr_t)replacement - next;
        if (*at != CALL || next + distance != (intptr_t)callee) continue;
        distance = (int32_t)wanted;
        if (distance != wanted || !sites_overwrite(at + 1, &distance, sizeof distance)) return 0;
        found = 1;
    }
    return found;
}

int patch_finds_glibc(void) { return &__curbrk != NULL; }

const char *patch_library(void)
{
    static const struct {
        const char *name;
        void *replacement;
    } functions[] = {
        {"munmap", own_munmap},     {"mremap", own_mremap}, {"madvise", own_madvise}, {"brk", own_brk},
        {"mprotect", own_mprotect}, {"mmap", own_mmap},     {"execve", own_execve},   {"_exit", own_exit},
    };
    void *library = dlopen("libc.so.6", RTLD_LAZY | RTLD_NOLOAD);
    if (library == NULL) return "the program does not use glibc";
    fork_unguarded = (pid_t(*)(void))dlsym(library, "_Fork");
    int patched = redirect_call(dlsym(library, "fork"), fork_unguarded, fork_guarded);
    for (size_t i = 0; patched && i < sizeof functions / sizeof *functions; i++)
        patched = redirect(dlsym(library, functions[i].name), functions[i].replacement);
    return patched ? NULL
                   : "the C library's mmap and fork cannot be redirected. A policy such as SELinux or systemd's "
                     "MemoryDenyWriteExecute may forbid that; rum swap works without it";
}
