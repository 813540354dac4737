#define _GNU_SOURCE
#include "hooks.h"

#include <linux/sched.h>
#include <pthread.h>
#include <string.h>
#include <sys/mman.h>

#include "calls.h"
#include "ending.h"
#include "exec.h"
#include "growth.h"
#include "kernel.h"
#include "mappings.h"
#include "mover.h"
#include "robust.h"
#include "sandbox.h"
#include "settings.h"

enum { STACKS = 32, STACK_BYTES = 16 << 10 };

/* As hooks_entry has pushed it. The result replaces the number. */
struct call {
    long number, a[6];
    uintptr_t site, flags, stack;
};

unsigned char hooks_active[256];

static const short numbers[] = {
    SYS_mmap,  SYS_munmap,  SYS_mprotect, SYS_mremap, SYS_madvise,         SYS_brk,
    SYS_fork,  SYS_clone,   SYS_clone3,   SYS_execve, SYS_exit_group,      SYS_exit,
    SYS_prctl, SYS_seccomp, SYS_unshare,  SYS_setns,  SYS_set_tid_address, SYS_set_robust_list,
    SYS_shmat, SYS_io_uring_register,
};

static char *stacks;
static _Atomic uint32_t taken;

/* It steps over the red zone, and goes on after the syscall instruction if hooks_call has made the call. */
__asm__(".pushsection .text; .globl hooks_entry; .hidden hooks_entry; hooks_entry:"
        "mov %rsp, %rcx; lea -128(%rsp), %rsp; push %rcx; pushfq; push %r11;"
        "push %r9; push %r8; push %r10; push %rdx; push %rsi; push %rdi; push %rax;"
        "mov %rsp, %rdi; call hooks_call; add %rax, %rax; add %rax, 56(%rsp);"
        "pop %rax; pop %rdi; pop %rsi; pop %rdx; pop %r10; pop %r8; pop %r9;"
        "pop %r11; popfq; pop %rsp; jmp *%r11; .popsection");

static int take_stack(void)
{
    for (;;) {
        uint32_t before = taken;
        if (before == UINT32_MAX) KERNEL(nanosleep, &(struct timespec){.tv_nsec = 100000}, NULL);
        else if (atomic_compare_exchange_weak(&taken, &before, before | (before + 1))) return __builtin_ctz(~before);
    }
}

static __attribute__((noinline)) long on_own_stack(long (*function)(const struct call *), const struct call *call)
{
    uint64_t signals = set_signal_mask(UINT64_MAX);
    int index = take_stack(), forks = calls_is_fork(call->number, call->a);
    char *end = stacks + (size_t)(index + 1) * STACK_BYTES;
    long result = (long)function;
    __asm__ volatile("xchg %%rbx, %%rsp; call *%%rax; xchg %%rbx, %%rsp"
                     : "+a"(result), "+D"(call)
                     : "b"(end)
                     : "rcx", "rdx", "rsi", "r8", "r9", "r10", "r11", "memory");
    /* A child has none of the other threads. */
    taken &= forks && result == 0 ? 0 : ~(1u << index);
    set_signal_mask(signals);
    return result;
}

static long make(const struct call *call)
{
    if (call->number == SYS_exit_group) ending_prepare();
    else if (call->number == SYS_exit) robust_abandon_mutexes();
    else if (call->number == SYS_execve) return exec_prepare((const char *)call->a[0], (char **)call->a[2]);
    else return calls_make(call->number, call->a);
    return 0;
}

/* A static program's confinement allows for no other code, so it goes on without the mover and this library. */
static long confine(const struct call *call)
{
    if (!settings.has_library && growth_leave("it confines itself with seccomp or namespaces; use rum swap"))
        memset(hooks_active, 0, sizeof hooks_active);
    else sandbox_announce(call->number, call->a);
    return 0;
}

/* Other runtimes release robust mutexes themselves, and their threads may exit without a stack. */
static int is_list_of_glibc(const struct robust_list_head *head)
{
    return head != NULL && head->futex_offset == -(long)offsetof(pthread_mutex_t, __data.__list.__next);
}

static int needs_library(const struct call *call)
{
    switch (call->number) {
        case SYS_mmap:
        case SYS_mprotect:
        case SYS_mremap:
        case SYS_shmat:
        case SYS_brk: return 1;
        /* An exiting thread of musl unmaps its own stack. */
        case SYS_munmap: return growth_is_watched() && (uintptr_t)call - (uintptr_t)call->a[0] >= (size_t)call->a[1];
        case SYS_madvise:
            return growth_is_watched() || (int)call->a[2] == MADV_RANDOM || mappings_is_cold_advice((int)call->a[2]);
        default: return calls_is_fork(call->number, call->a);
    }
}

/* The child must join the pager first, so it starts on this stack, and gets its own when it returns to the program. */
static __attribute__((noinline)) long fork_onto_stack(struct call *call)
{
    struct call plain = *call;
    struct clone_args arguments = {0};
    uintptr_t stack = (uintptr_t)call->a[1];
    if (call->number == SYS_clone) plain.a[1] = 0;
    else {
        if ((size_t)call->a[1] < sizeof arguments) memcpy(&arguments, (void *)call->a[0], (size_t)call->a[1]);
        else memcpy(&arguments, (void *)call->a[0], (size_t)(plain.a[1] = sizeof arguments));
        stack = arguments.stack + arguments.stack_size;
        arguments.stack = arguments.stack_size = 0;
        plain.a[0] = (long)&arguments;
    }
    long result = on_own_stack(make, &plain);
    if (result == 0) call->stack = stack;
    return result;
}

/* Returns 1 if it has made the call. Exit and exec hold no stack, which a child of vfork would never give back. */
static __attribute__((used, force_align_arg_pointer)) long hooks_call(struct call *call)
{
    const long number = call->number, *a = call->a;
    if (needs_library(call)) {
        call->number = on_own_stack(make, call);
        return 1;
    }
    if (calls_copies_memory(number, a)) {
        call->number = fork_onto_stack(call);
        return 1;
    }
    if (number == SYS_execve) {
        call->number = exec_finish(on_own_stack(make, call), (const char *)a[0], (char **)a[1], (char **)a[2]);
        return 1;
    }
    if (number == SYS_exit_group || (number == SYS_exit && growth_is_watched())) on_own_stack(make, call);
    else if (number == SYS_io_uring_register) mover_note_io(IO_RING_REGISTERS);
    else if (number == SYS_set_tid_address) mover_keep_local((uintptr_t)a[0]);
    else if (number == SYS_set_robust_list) hooks_active[SYS_exit] = is_list_of_glibc((void *)a[0]);
    else if (sandbox_excludes_mover(number, a)) on_own_stack(confine, call);
    return 0;
}

int hooks_concern(long number)
{
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        if (numbers[i] == number) return 1;
    return 0;
}

int hooks_begin(void)
{
    const size_t bytes = (size_t)STACKS * STACK_BYTES;
    long start = stacks != NULL
        ? (long)stacks
        : KERNEL(mmap, NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (kernel_failed(start)) return 0;
    KERNEL(madvise, start, bytes, MADV_RANDOM);
    stacks = (char *)start;
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        hooks_active[numbers[i] & UINT8_MAX] = numbers[i] != SYS_exit;
    settings.redirects = 1;
    return 1;
}
