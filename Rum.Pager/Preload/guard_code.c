#define _GNU_SOURCE
#include "guard_code.h"

#include <string.h>

#include "guards.h"
#include "kernel.h"

enum { LOAD = 0xb8, LOAD_BYTES = 5, CALL = 0xe8, JUMP = 0xe9, RAX = 0, RCX = 1, RDX = 2, RDI = 7, REGISTERS = 8 };
enum { COPY = 0x89, TO_RAX = 0xc0, PREFIX = 0x41 };

/* Arguments are loaded within NEAR bytes of each other, and a wrapper makes its call within WRAPPER bytes. */
enum { NEAR = 48, WRAPPER = 128, ENTRIES = 64, WORD = 8 };

static int has(const unsigned char *code, size_t bytes, const void *part, size_t part_bytes)
{
    for (size_t at = 0; at + part_bytes <= bytes; at++)
        if (memcmp(code + at, part, part_bytes) == 0) return 1;
    return 0;
}

static int has_syscall(const unsigned char *code, size_t bytes) { return has(code, bytes, "\x0f\x05", 2); }

static int loads_madvise(const unsigned char *code, size_t bytes, int to)
{
    return has(code, bytes, (unsigned char[LOAD_BYTES]){(unsigned char)(LOAD + to), SYS_madvise}, LOAD_BYTES);
}

/* A call through the C library leads to a stub of the loader, which has no syscall instruction. */
static int calls_wrapper(long memory, const unsigned char *code, uintptr_t address)
{
    for (size_t at = 0; at < NEAR / 2; at++) {
        if (code[at] != CALL && code[at] != JUMP) continue;
        unsigned char wrapper[WRAPPER] = {0};
        int32_t distance;
        memcpy(&distance, code + at + 1, sizeof distance);
        KERNEL(pread64, memory, wrapper, WRAPPER, address + at + 1 + sizeof distance + distance);
        if (has_syscall(wrapper, WRAPPER)) return 1;
    }
    return 0;
}

/* The advice is loaded just before this address: for the kernel, or for a wrapper of any call. */
static int passes_advice(long memory, uintptr_t address, int in)
{
    unsigned char code[2 * NEAR] = {0};
    int has_number = 0;
    KERNEL(pread64, memory, code, sizeof code, address - NEAR);
    if (in == RCX) return loads_madvise(code, sizeof code, RDI) && calls_wrapper(memory, code + NEAR, address);
    for (int to = 0; to < REGISTERS; to++) has_number |= loads_madvise(code, sizeof code, to);
    return has_number && has_syscall(code + NEAR, NEAR);
}

/* Every advice is below 256. With the prefix, the instruction loads another register. */
static int loads_advice(const unsigned char *code, size_t bytes, int to)
{
    for (size_t at = 0; at + LOAD_BYTES <= bytes; at++)
        if (code[at] == LOAD + to && (code + at)[-1] != PREFIX && memcmp(code + at + 2, "\0\0", 3) == 0) return 1;
    return 0;
}

/* The number of madvise is loaded just before this address, and no advice is: it is known only at run time. */
static int hides_advice(long memory, uintptr_t address, int in)
{
    unsigned char code[2 * NEAR] = {0};
    KERNEL(pread64, memory, code, sizeof code, address - NEAR);
    const unsigned char *around = code + NEAR / 2, *after = code + NEAR, copy[] = {COPY, TO_RAX | in << 3};
    if ((in == RAX || has(after, NEAR / 2, copy, sizeof copy)) && has_syscall(after, NEAR / 2))
        return !loads_advice(around, NEAR, RDX);
    return in == RDI && !loads_advice(around, NEAR, RCX) && calls_wrapper(memory, after, address);
}

static int begins_call(long memory, const unsigned char *code, uintptr_t address)
{
    typedef uint32_t __attribute__((aligned(1), may_alias)) constant;
    uint32_t value = *(const constant *)(code + 1);
    int in = code[0] - LOAD;
    if (value == GUARD_INSTALL) return (in == RCX || in == RDX) && passes_advice(memory, address + LOAD_BYTES, in);
    return value == SYS_madvise && in >= 0 && in < REGISTERS && hides_advice(memory, address + LOAD_BYTES, in);
}

/* Whether one of WORD instructions may load the byte: it follows the opcode, and a zero follows it. */
static int may_load(const unsigned char *code, uint64_t byte)
{
    typedef uint64_t __attribute__((aligned(1), may_alias)) word;
    const uint64_t each = UINT64_MAX / 0xff;
    uint64_t differences = (*(const word *)(code + 1) ^ byte * each) | *(const word *)(code + 2);
    return ((differences - each) & ~differences & each << 7) != 0;
}

static int is_in_page(long memory, uintptr_t page)
{
    unsigned char code[PAGE + LOAD_BYTES - 1] = {0};
    KERNEL(pread64, memory, code, sizeof code, page);
    for (size_t first = 0; first < PAGE; first += WORD) {
        if (!may_load(code + first, GUARD_INSTALL) && !may_load(code + first, SYS_madvise)) continue;
        for (size_t at = first; at < first + WORD; at++)
            if (begins_call(memory, code + at, page + at)) return 1;
    }
    return 0;
}

int guard_code_is_in(long memory, long pagemap, uintptr_t start, uintptr_t end)
{
    while (start < end) {
        int64_t entries[ENTRIES] = {0};
        KERNEL(pread64, pagemap, entries, sizeof entries, start / PAGE * sizeof *entries);
        /* The highest bit says that a page is present. */
        for (int i = 0; i < ENTRIES && start < end; i++, start += PAGE)
            if (entries[i] < 0 && is_in_page(memory, start)) return 1;
    }
    return 0;
}
