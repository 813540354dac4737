#define _GNU_SOURCE
#include "sandbox.h"

#include <fcntl.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stdarg.h>
#include <stdatomic.h>

#include "kernel.h"
#include "report.h"
#include "settings.h"

static _Atomic int has_filter;

int sandbox_has_filter(void) { return has_filter; }

const char *sandbox_explain(const char *symptom)
{
    long file = KERNEL(openat, AT_FDCWD, "/proc/thread-self/statm", O_RDONLY | O_CLOEXEC);
    if (file >= 0) KERNEL(close, file);
    if (file == -ENOENT) return "it has no /proc, as after chroot; mount /proc and /dev/userfaultfd in its root";
    if (file == -EACCES) return "it may not read /proc, as under Landlock; permit /proc and /dev/userfaultfd";
    return symptom;
}

/* A filter of NULL only asks what the kernel supports. */
static int installs_filter(long number, const long *a)
{
    if (number == SYS_seccomp) return (int)a[0] == SECCOMP_SET_MODE_FILTER && a[2] != 0;
    return number == SYS_prctl && (int)a[0] == PR_SET_SECCOMP && (int)a[1] == SECCOMP_MODE_FILTER && a[2] != 0;
}

static int changes_network(long number, const long *a)
{
    return (number == SYS_unshare && (a[0] & CLONE_NEWNET)) || (number == SYS_setns && (a[1] & CLONE_NEWNET));
}

int sandbox_excludes_mover(long number, const long *a)
{
    if (number == SYS_unshare) return (a[0] & CLONE_NEWUSER) != 0;
    if (number == SYS_setns) return (int)a[1] == 0 || (a[1] & (CLONE_NEWUSER | CLONE_NEWNS));
    return installs_filter(number, a)
        || (number == SYS_prctl && (int)a[0] == PR_SET_SECCOMP && (int)a[1] == SECCOMP_MODE_STRICT);
}

void sandbox_announce(long number, const long *a)
{
    /* Afterwards, the filter may forbid the message. */
    if (installs_filter(number, a) && settings.job != NULL && !atomic_exchange(&has_filter, 1))
        report_own("the program installs a seccomp filter: ",
                   "unless that permits systemd's @system-service, growing or forking may fail or raise SIGSYS");
    if (has_filter) settings.ends_container = 0; /* a forbidden call at the exit would change its status */
}

long sandbox_call(long number, const long *a)
{
    static _Atomic int said_network;
    sandbox_announce(number, a);
    long result = kernel_call(number, a[0], a[1], a[2], a[3], a[4], a[5]);
    if (result == 0 && changes_network(number, a) && settings.job != NULL && !atomic_exchange(&said_network, 1))
        report_own("the program leaves the job's network namespace: ",
                   "it cannot fork with remote memory, and a new pager needs a route to the silos from there");
    return result;
}

EXPORT int unshare(int flags) { return (int)with_errno(sandbox_call(SYS_unshare, (long[6]){flags})); }

EXPORT int setns(int file, int kinds) { return (int)with_errno(sandbox_call(SYS_setns, (long[6]){file, kinds})); }

EXPORT int prctl(int option, ...)
{
    long a[6] = {option};
    va_list arguments;
    va_start(arguments, option);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): wrong when several files are checked at once */
    for (int i = 1; i < 5; i++) a[i] = va_arg(arguments, long);
    va_end(arguments);
    return (int)with_errno(sandbox_call(SYS_prctl, a));
}
