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

enum { CALL = 0xe8, CALL_BYTES = 5 };

static int overwrite(unsigned char *code, const void *bytes, size_t count)
{
    uintptr_t start = (uintptr_t)code & -(uintptr_t)PAGE, length = (uintptr_t)code + count - start;
    if (KERNEL(mprotect, start, length, PROT_READ | PROT_WRITE | PROT_EXEC) != 0) return 0;
    memcpy(code, bytes, count);
    KERNEL(mprotect, start, length, PROT_READ | PROT_EXEC);
    return 1;
}

/* The replacements make the system call themselves, so the original code is not needed again. */
static int redirect(unsigned char *function, void *replacement)
{
    unsigned char jump[] = {0x48, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xe0}; /* movabs $ADDRESS, %rax; jmp *%rax */
    memcpy(jump + 2, &replacement, sizeof replacement);
    return function != NULL && overwrite(function, jump, sizeof jump);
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
        if (distance != wanted || !overwrite(at + 1, &distance, sizeof distance)) return 0;
        found = 1;
    }
    return found;
}

const char *patch_library(void)
{
    static const struct {
        const char *name;
        void *replacement;
    } functions[] = {
        {"munmap", mappings_munmap}, {"mremap", mappings_mremap},     {"madvise", mappings_madvise},
        {"brk", mappings_brk},       {"mprotect", mappings_mprotect}, {"mmap", mappings_mmap},
        {"execve", exec_execve},     {"_exit", ending_exit},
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
