/*
 * A planted defect for stress.c, loaded with LD_PRELOAD: one in a hundred evictions from the memory of rum_calloc loses
 * one word. It sits between librum.so and the kernel, so the library under test is the one that is released.
 */
#include <dlfcn.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* UFFDIO_MOVE, which older kernel headers lack. */
struct move {
    uint64_t *to;
    uintptr_t from;
    uint64_t bytes, mode;
    int64_t moved;
};
#define MOVE _IOWR(0xAA, 0x05, struct move)

enum { EVERY = 100, PAGE_WORDS = 512 };

static _Atomic uintptr_t begin, end;
static _Atomic unsigned evictions;

void *rum_calloc(size_t count, size_t size)
{
    void *(*real)(size_t, size_t) = (void *(*)(size_t, size_t))dlsym(RTLD_NEXT, "rum_calloc");
    void *memory = real(count, size);
    begin = (uintptr_t)memory;
    end = begin + count * size;
    return memory;
}

static void lose_a_word(uint64_t *page)
{
    for (int word = 0; word < PAGE_WORDS; word++) {
        if (page[word] == 0) continue;
        page[word] = 0;
        return;
    }
}

int ioctl(int descriptor, unsigned long request, ...)
{
    va_list arguments;
    va_start(arguments, request);
    struct move *move = va_arg(arguments, void *);
    va_end(arguments);
    int result = (int)syscall(SYS_ioctl, descriptor, request, move);
    if (result == 0 && request == MOVE && move->from >= begin && move->from < end && ++evictions % EVERY == 0)
        lose_a_word(move->to);
    return result;
}
