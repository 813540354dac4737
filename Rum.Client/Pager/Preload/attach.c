#define _GNU_SOURCE
#include "attach.h"

#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#include "inject.h"
#include "kernel.h"
#include "report.h"
#include "text.h"
#include "witness.h"

enum { STARTED, PERMITTED, TRACING, REFUSED };

/* Shared memory, which is never paged. The helper unmaps it after an exec, because a parent of vfork keeps it. */
struct attachment {
    _Alignas(16) char stack[3 * PAGE];
    _Atomic uint32_t state;
    long process, thread, helper;
    char program[256];
};

static void await_change(struct attachment *attachment, uint32_t state)
{
    KERNEL(futex, &attachment->state, FUTEX_WAIT, state, &(struct timespec){.tv_nsec = 5000000});
}

static void set_state(struct attachment *attachment, uint32_t state)
{
    attachment->state = state;
    futex_wake(&attachment->state);
}

static int help(void *argument)
{
    struct attachment *attachment = argument;
    KERNEL(close_range, STDERR_FILENO + 1, ~0u, 0);
    /* A seccomp filter may kill it for ptrace. This limit also stops a core dump into a pipe. */
    KERNEL(prlimit64, 0, RLIMIT_CORE, (&(struct rlimit){1, 1}), NULL);
    while (attachment->state == STARTED) {
        if (KERNEL(getppid, 0) != attachment->process) return 0;
        await_change(attachment, STARTED);
    }
    int traces = KERNEL(ptrace, PTRACE_SEIZE, attachment->thread, 0, PTRACE_O_TRACEEXEC) == 0;
    set_state(attachment, traces ? TRACING : REFUSED);
    if (!traces) return 0;
    const char *why = inject_after_exec();
    if (why != NULL) report_about(attachment->program, attachment->process, STARTS_LOCALLY, why);
    __asm__ volatile("syscall; xor %%edi, %%edi; mov %[exit], %%eax; syscall"
                     :
                     : "a"(SYS_munmap), "D"(attachment), "S"(sizeof *attachment), [exit] "i"(SYS_exit)
                     : "memory");
    __builtin_unreachable();
}

/* Before Linux 5.16, a process that a seccomp filter kills takes all those with it that share its memory. */
static int may_share_memory(void)
{
    struct utsname system = {0};
    if (!is_filtered()) return 1;
    KERNEL(uname, &system);
    const char *minor = system.release + strlen("5.");
    return strncmp(system.release, "5.", strlen("5.")) != 0 || text_take_number(&minor) >= 16;
}

/* After unshare, the helper would be the first process of the new PID namespace, and its exit would end that. */
static int children_share_namespace(void)
{
    char own[32] = "", next[32] = "";
    KERNEL(readlink, "/proc/thread-self/ns/pid", own, sizeof own);
    KERNEL(readlink, "/proc/thread-self/ns/pid_for_children", next, sizeof next);
    return memcmp(own, next, sizeof own) == 0;
}

/* Its exit raises no signal, so the program's wait does not find it. */
static long start_helper(struct attachment *attachment)
{
    uint64_t signals = set_signal_mask(UINT64_MAX);
    unsigned long flags = CLONE_UNTRACED | (may_share_memory() ? CLONE_VM : 0);
    if (!(flags & CLONE_VM)) witness_pause();
    long helper = kernel_clone(flags, attachment->stack + sizeof attachment->stack, help, attachment);
    if (!(flags & CLONE_VM)) witness_resume();
    set_signal_mask(signals);
    return helper;
}

long attach_begin(const char *program)
{
    if (!children_share_namespace()) return 0;
    long handle =
        KERNEL(mmap, NULL, sizeof(struct attachment), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (kernel_failed(handle)) return 0;
    struct attachment *attachment = (struct attachment *)handle;
    text_copy(attachment->program, sizeof attachment->program, program);
    attachment->process = KERNEL(getpid, 0);
    attachment->thread = KERNEL(gettid, 0);
    attachment->helper = start_helper(attachment);
    /* Yama lets a child trace its parent only with this. */
    if (attachment->helper > 0) KERNEL(prctl, PR_SET_PTRACER, attachment->helper);
    set_state(attachment, PERMITTED);
    while (attachment->helper > 0 && attachment->state == PERMITTED) {
        await_change(attachment, PERMITTED);
        if (KERNEL(wait4, attachment->helper, NULL, __WALL | WNOHANG, NULL) != 0) attachment->helper = 0;
    }
    if (attachment->state == TRACING) return handle;
    attach_cancel(handle);
    return 0;
}

void attach_cancel(long handle)
{
    long helper = ((struct attachment *)handle)->helper;
    if (helper > 0) KERNEL(kill, helper, SIGKILL);
    while (helper > 0 && KERNEL(wait4, helper, NULL, __WALL, NULL) == -EINTR) continue;
    KERNEL(munmap, handle, sizeof(struct attachment));
}
