#include "confine.h"

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/ipc.h>
#include <sys/prctl.h>

#include "kernel.h"

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define SKIP_UNLESS(value, count) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (value), 0, (count))
#define ALLOW BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define DENY BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM)
#define ALLOW_CALL(name) SKIP_UNLESS(SYS_##name, 1), ALLOW

void confine_mover(void)
{
    struct sock_filter rules[] = {
        LOAD(arch),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AUDIT_ARCH_X86_64, 1, 0),
        DENY,
        LOAD(nr),
        ALLOW_CALL(futex),
        ALLOW_CALL(ioctl),
        ALLOW_CALL(madvise),
        ALLOW_CALL(mincore),
        ALLOW_CALL(mprotect),
        ALLOW_CALL(mremap),
        ALLOW_CALL(munlock),
        ALLOW_CALL(munmap),
        ALLOW_CALL(getpid),
        ALLOW_CALL(pread64),
        ALLOW_CALL(write),
        ALLOW_CALL(writev),
        ALLOW_CALL(poll),
        ALLOW_CALL(close),
        ALLOW_CALL(pidfd_getfd),
        ALLOW_CALL(pidfd_send_signal),
        ALLOW_CALL(timer_create),
        ALLOW_CALL(timer_settime),
        ALLOW_CALL(restart_syscall),
        ALLOW_CALL(exit),
        ALLOW_CALL(exit_group),
        SKIP_UNLESS(SYS_shmctl, 3),
        LOAD(args[1]),
        SKIP_UNLESS(IPC_STAT, 1),
        ALLOW,
        DENY,
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    KERNEL(prctl, PR_SET_NO_NEW_PRIVS, 1);
    if (is_filtered()) KERNEL(prctl, PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter);
    else KERNEL(seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &filter);
}
