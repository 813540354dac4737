/*
 * The loader can run this library as a program. Without arguments it is rum-pager, and hands over to librum.so. With a
 * program and its arguments it starts a job.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "helper.h"
#include "protocol.h"
#include "starter.h"

static void *open_library(void)
{
    char path[4096];
    /* The loader has made this library's path the first argument. */
    const char *own = program_invocation_name, *slash = strrchr(own, '/');
    snprintf(path, sizeof path, "%.*s/librum.so", slash == NULL ? 0 : (int)(slash - own), own);
    return dlopen(access(path, F_OK) == 0 ? path : "librum.so", RTLD_NOW);
}

/* Tells every process that is waiting why there is no pager. */
static void refuse_all(const char *why)
{
    struct reply reply = {.refused = 1};
    struct message unread;
    snprintf(reply.reason, sizeof reply.reason, "%s", why);
    fcntl(LISTENER, F_SETFL, O_NONBLOCK);
    for (int process; (process = accept(LISTENER, NULL, NULL)) >= 0; close(process))
        if (read(process, &unread, sizeof unread) > 0) send(process, &reply, sizeof reply - 1, MSG_NOSIGNAL);
}

/* Signals stay blocked, as they are in the mover: the pager must outlast a program that is asked to terminate. */
static _Noreturn void serve_job(void)
{
    struct rlimit files;
    sigset_t runtime;
    prctl(PR_SET_NAME, "rum-pager");
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    sigemptyset(&runtime);
    sigaddset(&runtime, SIGRTMIN);
    sigprocmask(SIG_UNBLOCK, &runtime, NULL);
    void *library = open_library();
    const char *(*serve)(int) = library == NULL ? NULL : (const char *(*)(int))dlsym(library, "rum_client_serve_job");
    const char *why = serve == NULL ? dlerror() : serve(LISTENER);
    if (why != NULL) refuse_all(why);
    _exit(why != NULL);
}

/* The stack begins with the number of arguments, and then has those. */
__attribute__((used)) static void run(char **stack)
{
    if (stack[2] != NULL) starter_run(stack[1], stack + 2);
    serve_job();
}

__attribute__((naked, used)) void pager_main(void) { __asm__("mov %rsp, %rdi; and $-16, %rsp; call run"); }
