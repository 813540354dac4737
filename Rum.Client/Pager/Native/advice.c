/*
 * Of remote memory the kernel would discard only the pages that are here; the others would keep their old bytes. A
 * program that is linked with this library calls its madvise. For one that has loaded it later, the C library's begins
 * with a jump to here.
 */
#define _GNU_SOURCE
#include "advice.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "../../../include/rum.h"
#include "fault.h"
#include "shared.h"

enum { PAGE = 4096, JUMP = 0xe9, JUMP_BYTES = 5, LOAD_NUMBER = 0xb8, STEP = 64 << 10, REACH = 1 << 30 };

typedef int advise(void *address, size_t length, int advice);
typedef uint64_t __attribute__((aligned(1), may_alias)) word;

static int advise_kernel(void *address, size_t length, int advice)
{
    return (int)syscall(SYS_madvise, address, length, advice);
}

/* What the C library's led to: the kernel, librum-preload.so, or another copy of this library. */
static advise *next = advise_kernel;

/* The C library's, unless the program calls the one below. */
static unsigned char *original;

static int advise_remote(void *address, size_t length, int advice)
{
    if (advice == MADV_DONTNEED && length > 0 && (uintptr_t)address % PAGE == 0 && rum_is_remote((uintptr_t)address)) {
        int error = rum_discard(address, (length + PAGE - 1) & -(size_t)PAGE);
        if (error == RUM_ERROR_BAD_POINTER) error = rum_discard(address, length); /* a segment may end inside a page */
        /* As of a file that is mapped: what others wrote stays. */
        if (error == 0 || error == RUM_ERROR_READ_ONLY) return 0;
    }
    /* UFFDIO_MOVE can hang or crash the kernel on a huge page. Without this advice, MADV_COLLAPSE is refused too. */
    if (advice == MADV_HUGEPAGE && rum_is_remote((uintptr_t)address)) advice = MADV_NOHUGEPAGE;
    return next(address, length, advice);
}

__typeof__(madvise) madvise __attribute__((visibility("default"), alias("advise_remote")));

/* Later, the loader's lock may be held by a thread that waits for this library. */
__attribute__((constructor)) static void find_original(void)
{
    if (dlsym(RTLD_DEFAULT, "madvise") != (void *)advise_remote) original = dlsym(RTLD_NEXT, "madvise");
}

/* This library may be beyond the reach of a short jump. */
static unsigned char *map_stub(void)
{
    unsigned char code[] = {0x48, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xe0}; /* movabs $ADDRESS, %rax; jmp *%rax */
    *(word *)(code + 2) = (uintptr_t)advise_remote;
    for (uintptr_t at = (uintptr_t)original & -(uintptr_t)PAGE, end = at + REACH; at < end; at += STEP) {
        void *stub = mmap((void *)at, PAGE, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0);
        if (stub == MAP_FAILED) continue;
        /* Under rum run, this advice keeps it local. */
        advise_kernel(stub, PAGE, MADV_RANDOM);
        if (mprotect(memcpy(stub, code, sizeof code), PAGE, PROT_READ | PROT_EXEC) == 0) return stub;
        munmap(stub, PAGE);
        break;
    }
    return NULL;
}

/* Where the function goes on; NULL if its first instruction is unknown. */
static advise *follow(const unsigned char *code)
{
    if (code[0] == LOAD_NUMBER) return advise_kernel;
    if (code[0] == JUMP) return (advise *)(code + JUMP_BYTES + (int32_t) * (const word *)(code + 1));
    return code[0] == 0x48 && code[1] == LOAD_NUMBER ? (advise *)*(const word *)(code + 2) : NULL;
}

/* One store within a cache line changes one instruction, so other threads may be in the function meanwhile. */
static void redirect(void)
{
    unsigned char *code = original;
    if (code == NULL || (uintptr_t)code % 16 != 0) return;
    if (memcmp(code, "\xf3\x0f\x1e\xfa", 4) == 0) code += 4; /* endbr64 */
    void *page = (void *)((uintptr_t)code & -(uintptr_t)PAGE);
    unsigned char *stub = follow(code) == NULL ? NULL : map_stub();
    if (stub == NULL || mprotect(page, PAGE, PROT_READ | PROT_WRITE | PROT_EXEC) != 0) return;
    next = follow(code);
    uint64_t jump = JUMP | (uint64_t)(uint32_t)(stub - (code + JUMP_BYTES)) << 8;
    __atomic_thread_fence(__ATOMIC_SEQ_CST);
    *(volatile word *)code = (*(word *)code & UINT64_MAX << 8 * JUMP_BYTES) | jump;
    mprotect(page, PAGE, PROT_READ | PROT_EXEC);
}

void rum_advice_redirect(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, redirect);
}
