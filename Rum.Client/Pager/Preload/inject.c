#define _GNU_SOURCE
#include "inject.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/user.h>
#include <sys/wait.h>

#include "kernel.h"
#include "settings.h"
#include "start_static.h"

enum { AT_EXEC = SIGTRAP | PTRACE_EVENT_EXEC << 8, AT_CALL = SIGTRAP | 0x80 };
enum { SYSCALL_INSTRUCTION = 0x050f, CODE_SEGMENT_64 = 0x33 };

struct target {
    long process;
    struct user_regs_struct start; /* as exec has left them */
};

/* Passes signals on until the target stops for a reason. Returns its id, or 0 if it has exited. */
static long await_stop(int reason, int resumption)
{
    for (;;) {
        int status = 0;
        long id = KERNEL(wait4, -1, &status, __WALL, NULL);
        if (id < 0 || !WIFSTOPPED(status)) return 0;
        if (status >> 8 == reason) return id;
        KERNEL(ptrace, resumption, id, 0, status >> 16 == 0 ? WSTOPSIG(status) : 0);
    }
}

/* Runs it to the next entry to a system call, or exit from one. */
static int advance(const struct target *target)
{
    return KERNEL(ptrace, PTRACE_SYSCALL, target->process) == 0 && await_stop(AT_CALL, PTRACE_SYSCALL) != 0;
}

static long call(const struct target *target, long number, const uint64_t a[6])
{
    struct user_regs_struct r = target->start;
    r.rax = (uint64_t)number, r.rdi = a[0], r.rsi = a[1], r.rdx = a[2], r.r10 = a[3], r.r8 = a[4], r.r9 = a[5];
    KERNEL(ptrace, PTRACE_SETREGS, target->process, 0, &r);
    for (int stop = 0; stop < 2; stop++)
        if (!advance(target)) return -ESRCH;
    KERNEL(ptrace, PTRACE_GETREGS, target->process, 0, &r);
    return (long)r.rax;
}

/* The layout is taken from this process's copy. The headers are followed by the build id. */
static int is_library_unchanged(void)
{
    char front[1024] = {0};
    long file = KERNEL(openat, AT_FDCWD, settings.path, O_RDONLY);
    KERNEL(read, file, front, sizeof front);
    return memcmp(front, __ehdr_start, sizeof front) == 0;
}

/* One mapping serves the read-only segments, which lie in memory as they do in the file. */
static long map_library(const struct target *target, long file)
{
    const Elf64_Ehdr *header = (const Elf64_Ehdr *)__ehdr_start;
    const Elf64_Phdr *part = (const Elf64_Phdr *)(__ehdr_start + header->e_phoff), *parts_end = part + header->e_phnum;
    const uint64_t writable = PROT_READ | PROT_WRITE, fixed = MAP_PRIVATE | MAP_FIXED;
    long base = call(target, SYS_mmap,
                     (uint64_t[6]){0, _end - __ehdr_start, PROT_READ | PROT_EXEC, MAP_PRIVATE, file});
    for (; part < parts_end && !kernel_failed(base); part++) {
        if (part->p_type != PT_LOAD || (!(part->p_flags & PF_W) && part->p_offset == part->p_vaddr)) continue;
        uint64_t skew = part->p_vaddr % PAGE, start = base + part->p_vaddr - skew,
                 stored = whole_pages(skew + part->p_filesz), zeros = whole_pages(skew + part->p_memsz) - stored,
                 protection = part->p_flags & PF_W ? writable : PROT_READ | PROT_EXEC;
        long result =
            call(target, SYS_mmap, (uint64_t[6]){start, stored, protection, fixed, file, part->p_offset - skew});
        if (!kernel_failed(result) && zeros > 0)
            result = call(target, SYS_mmap, (uint64_t[6]){start + stored, zeros, writable, fixed | MAP_ANONYMOUS, -1});
        if (kernel_failed(result)) return result;
    }
    return base;
}

static uint64_t push_path(const struct target *target)
{
    size_t bytes = strlen(settings.path) + 1;
    uint64_t address = (target->start.rsp - bytes) & -(uint64_t)16;
    for (size_t at = 0; at < bytes; at += sizeof(long)) {
        long word = 0;
        memcpy(&word, settings.path + at, bytes - at < sizeof word ? bytes - at : sizeof word);
        KERNEL(ptrace, PTRACE_POKEDATA, target->process, address + at, word);
    }
    return address;
}

/* On success, the target's registers call start_static. */
static int load(struct target *target)
{
    uint64_t path = push_path(target);
    long file = call(target, SYS_openat, (uint64_t[6]){AT_FDCWD, path, O_RDONLY});
    if (file < 0) return 0;
    long base = map_library(target, file);
    call(target, SYS_close, (uint64_t[6]){file});
    if (kernel_failed(base)) return 0;
    struct user_regs_struct *r = &target->start;
    r->rdi = r->rsp, r->rsi = r->rip, r->rdx = path, r->rcx = (uint64_t)KERNEL(getpid, 0);
    r->rsp = path - sizeof(long);
    r->rip = base + ((uintptr_t)start_static - (uintptr_t)__ehdr_start);
    return 1;
}

/* The calls are made by a syscall instruction in place of the program's first. */
static int load_at_entry(struct target *target)
{
    uint64_t entry = target->start.rip, code = 0;
    if (target->start.cs != CODE_SEGMENT_64 || KERNEL(ptrace, PTRACE_PEEKTEXT, target->process, entry, &code) != 0
        || KERNEL(ptrace, PTRACE_POKETEXT, target->process, entry, SYSCALL_INSTRUCTION) != 0)
        return 0;
    int loaded = load(target);
    KERNEL(ptrace, PTRACE_POKETEXT, target->process, entry, code);
    KERNEL(ptrace, PTRACE_SETREGS, target->process, 0, &target->start);
    return loaded;
}

const char *inject_after_exec(void)
{
    int is_usable = is_library_unchanged();
    struct target target = {.process = await_stop(AT_EXEC, PTRACE_CONT)};
    /* A half-loaded program must not go on if this process is killed. It has no signal handlers yet. */
    KERNEL(ptrace, PTRACE_SETOPTIONS, target.process, 0, PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL);
    int loaded = is_usable && advance(&target) && KERNEL(ptrace, PTRACE_GETREGS, target.process, 0, &target.start) == 0
        && load_at_entry(&target);
    int is_alive = KERNEL(ptrace, PTRACE_DETACH, target.process) == 0;
    if (loaded || !is_alive) return NULL;
    return is_usable ? "it is linked statically, and librum-preload.so could not be mapped into it; use rum swap"
                     : "it is linked statically, and librum-preload.so is unreadable or was replaced; restart the job";
}
