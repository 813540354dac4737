/* The entry point of rum-pager: the loader runs this library as a program, which hands over to librum.so. */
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

#include "connection.h"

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
__attribute__((force_align_arg_pointer, noreturn, used)) void pager_main(void)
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
