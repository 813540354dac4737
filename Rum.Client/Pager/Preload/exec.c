#define _GNU_SOURCE
#include "exec.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "attach.h"
#include "ending.h"
#include "kernel.h"
#include "program_file.h"
#include "report.h"
#include "sandbox.h"
#include "settings.h"
#include "text.h"

static void go_on_locally(const char *path, const char *why, int is_first)
{
    if (settings.requires && is_first) report_and_exit(path, why);
    report_about(path, KERNEL(getpid, 0), STARTS_LOCALLY, why);
}

static void go_on_untraced(const char *path)
{
    go_on_locally(path,
                  "it is linked statically, and ptrace is not permitted at its start; check kernel.yama.ptrace_scope, "
                  "the seccomp filter and debuggers, or use rum swap",
                  settings.first == KERNEL(getpid, 0));
}

static const char *why_not_paged(enum program_kind kind, char *const environment[])
{
    if (kind == PROGRAM_FOREIGN) return "it is a 32-bit program, or one for another processor; use rum swap";
    if (kind == PROGRAM_PRIVILEGED) return "it is setuid or setgid, or has capabilities; use rum swap";
    const char *preloaded = text_variable(environment, "LD_PRELOAD");
    if (preloaded != NULL && strstr(preloaded, "librum-preload.so") != NULL) return NULL;
    return "its environment lacks RUM's LD_PRELOAD; pass that and the RUM_ variables on";
}

long exec_prepare(const char *path, char *const environment[])
{
    ending_warn();
    /* A search of the PATH tries files that do not exist. */
    enum program_kind kind = settings.children ? program_file_kind(path) : PROGRAM_NONE;
    if (kind == PROGRAM_NONE) return 0;
    const char *why = why_not_paged(kind, environment);
    if (why == NULL && kind == PROGRAM_DYNAMIC) return 0;
    long attachment = why != NULL || sandbox_has_filter() ? 0 : attach_begin(path);
    if (why != NULL) go_on_locally(path, why, settings.is_starter);
    else if (attachment == 0) go_on_untraced(path);
    return attachment;
}

/* A security module may refuse an exec only because it is traced. Returns whether to try again. */
static int retries_untraced(long attachment, const char *path, long error)
{
    if (attachment == 0) return 0;
    attach_cancel(attachment);
    if ((error != -EPERM && error != -EACCES) || KERNEL(access, path, X_OK) != 0) return 0;
    go_on_untraced(path);
    return 1;
}

long exec_finish(long prepared, const char *path, char *const words[], char *const environment[])
{
    ending_note_exec(1);
    long error = KERNEL(execve, path, words, environment);
    if (retries_untraced(prepared, path, error)) error = KERNEL(execve, path, words, environment);
    ending_note_exec(0);
    return error;
}

static int exec_at(int folder, const char *path, char *const words[], char *const environment[], int flags)
{
    char whole[PATH_MAX], *end = whole;
    if (*path != '/' && folder != AT_FDCWD)
        end = stpcpy(text_put_number(stpcpy(whole, "/proc/self/fd/"), (unsigned)folder), *path == 0 ? "" : "/");
    text_copy(end, sizeof whole - (size_t)(end - whole), path);
    long prepared = exec_prepare(whole, environment);
    ending_note_exec(1);
    long error = KERNEL(execveat, folder, path, words, environment, flags);
    if (retries_untraced(prepared, whole, error)) error = KERNEL(execveat, folder, path, words, environment, flags);
    ending_note_exec(0);
    return (int)with_errno(error);
}

EXPORT __typeof__(execveat) execveat __attribute__((alias("exec_at")));

EXPORT int fexecve(int file, char *const words[], char *const environment[])
{
    return file < 0 ? (int)with_errno(-EINVAL) : exec_at(file, "", words, environment, AT_EMPTY_PATH);
}
