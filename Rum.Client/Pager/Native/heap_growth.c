/*
 * Lets the managed heap grow in a program that has used all memory areas (vm.max_map_count). The collector needs one
 * more area for a moment whenever it commits memory, and the pager cannot continue if that fails. So a few areas are
 * kept in reserve, as pages with alternating protection, and are merged while the collector tries again.
 */
#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>

enum { PAGE_BYTES = 4096, RESERVE_BYTES = 9 * PAGE_BYTES };

/* GCToOSInterface::VirtualCommit, which Rum.Pager.csproj has the linker wrap. */
#define COMMIT "_ZN15GCToOSInterface13VirtualCommitEPvmt"
bool runtime_commit(void *address, size_t bytes, uint16_t node) __asm__("__real_" COMMIT);
bool commit_with_reserve(void *address, size_t bytes, uint16_t node) __asm__("__wrap_" COMMIT);

static char *reserve;

static void split_reserve(void)
{
    for (size_t at = PAGE_BYTES; at < RESERVE_BYTES; at += (size_t)2 * PAGE_BYTES)
        mprotect(reserve + at, PAGE_BYTES, PROT_READ);
}

static void map_reserve(void)
{
    reserve = mmap(NULL, RESERVE_BYTES, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (reserve != MAP_FAILED) split_reserve();
}

bool commit_with_reserve(void *address, size_t bytes, uint16_t node)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, map_reserve);
    if (runtime_commit(address, bytes, node)) return true;
    if (reserve == MAP_FAILED) return false;
    mprotect(reserve, RESERVE_BYTES, PROT_NONE);
    bool committed = runtime_commit(address, bytes, node);
    split_reserve();
    return committed;
}
