#define _GNU_SOURCE
#include "calls.h"

#include <asm/prctl.h>
#include <linux/sched.h>
#include <sys/mman.h>

#include "fork.h"
#include "kernel.h"
#include "mappings.h"
#include "mover.h"
#include "overcommit.h"
#include "sandbox.h"

/* Newer versions of glibc keep the area of rseq(2) below a thread's variables. */
enum { THREAD_BYTES_BELOW = 16 * PAGE };

static uint64_t clone_flags(long number, const long *a)
{
    if (number == SYS_clone3) return a[0] == 0 ? CLONE_VM : ((const struct clone_args *)a[0])->flags;
    return number == SYS_clone ? (uint64_t)a[0] : number == SYS_fork ? 0 : CLONE_VM;
}

int calls_copies_memory(long number, const long *a) { return !(clone_flags(number, a) & CLONE_VM); }

int calls_is_fork(long number, const long *a)
{
    if (!calls_copies_memory(number, a)) return 0;
    return number == SYS_clone3 ? ((const struct clone_args *)a[0])->stack == 0 : number == SYS_fork || a[1] == 0;
}

static void fetch(uintptr_t address) { KERNEL(madvise, address & -(uintptr_t)PAGE, PAGE, MADV_POPULATE_READ); }

/* The kernel writes the child's id and its CPU before the child can join the pager. */
static void fetch_for_kernel(long number, const long *a)
{
    uintptr_t thread = 0;
    KERNEL(arch_prctl, ARCH_GET_FS, &thread);
    for (uintptr_t at = thread - THREAD_BYTES_BELOW; at <= thread + PAGE; at += PAGE) fetch(at);
    if (number == SYS_clone3) fetch(((const struct clone_args *)a[0])->child_tid);
    else if (number == SYS_clone && (a[0] & CLONE_CHILD_SETTID)) fetch((uintptr_t)a[3]);
}

static __attribute__((noinline)) long fork_by(long number, const long *a)
{
    struct forking forking;
    if (!fork_begin(&forking)) return -ENOMEM;
    if (forking.evicted) fetch_for_kernel(number, a);
    long result = kernel_call(number, a[0], a[1], a[2], a[3], a[4], a[5]);
    forking.shares_files = result > 0 && (clone_flags(number, a) & CLONE_FILES);
    if (result == 0) fork_end_in_child(&forking);
    else fork_end_in_parent(&forking);
    return overcommit_explain(result);
}

int calls_is_read(long number)
{
    return number == SYS_read || number == SYS_pread64 || number == SYS_readv || number == SYS_preadv
        || number == SYS_preadv2;
}

long calls_make(long number, const long *a)
{
    void *address = (void *)a[0];
    if (calls_is_read(number)) mover_note_io(IO_UNSEEN);
    if (number == SYS_io_uring_setup) mover_note_io(IO_RING_SEEN);
    if (number == SYS_io_uring_register) mover_note_io(IO_RING_REGISTERS);
    switch (number) {
        case SYS_mmap: return mappings_mmap(address, (size_t)a[1], (int)a[2], (int)a[3], (int)a[4], a[5], NULL);
        case SYS_munmap: return mappings_munmap(address, (size_t)a[1]);
        case SYS_mprotect: return mappings_mprotect(address, (size_t)a[1], (int)a[2]);
        case SYS_mremap: return mappings_mremap(address, (size_t)a[1], (size_t)a[2], (int)a[3], (void *)a[4]);
        case SYS_madvise: return mappings_madvise(address, (size_t)a[1], (int)a[2]);
        case SYS_shmat: return mappings_shmat((int)a[0], (uintptr_t)a[1], (int)a[2]);
        case SYS_brk: return (long)mappings_brk((size_t)a[0]);
        default: return calls_is_fork(number, a) ? fork_by(number, a) : sandbox_call(number, a);
    }
}
