#define _GNU_SOURCE
#include "fork.h"

#include "connection.h"
#include "faults.h"
#include "growth.h"
#include "kernel.h"
#include "lock.h"
#include "mover.h"
#include "overcommit.h"
#include "program_code.h"
#include "report.h"
#include "sandbox.h"
#include "settings.h"
#include "ticket.h"
#include "witness.h"

enum { EXIT_NO_MEMORY = 127, STACK_USED = 2 * PAGE, THREAD_BYTES = PAGE };

pid_t (*fork_unguarded)(void);

/* Has the pager copy this process's page table, and evict none of its pages until the fork is over. */
static int prepare(struct control *control)
{
    static struct reply reply;
    int faults = faults_open(settings.user_mode);
    if (faults < 0) return faults;
    KERNEL(close, faults);
    int socket = connection_reopen();
    if (socket < 0) return socket;
    connection_send(socket, MESSAGE_FORK, control->secret, NULL, 0);
    if (connection_receive(socket, &reply) && !reply.refused) return socket;
    KERNEL(close, socket);
    return -EPIPE;
}

static const char *explain(int error)
{
    if (error == -EMFILE || error == -ENFILE) return "it needs a free file descriptor (ulimit -n)";
    if (error == -ECONNREFUSED) return "it has left the network namespace of its pager";
    if (error == -EPIPE) return "its pager exited";
    return sandbox_explain("it needs access to /dev/userfaultfd and Unix sockets; check its user and seccomp filter");
}

/* The child touches its stack, which may be a coroutine's, before it has joined. */
static __attribute__((noinline)) void touch_stack(void)
{
    volatile char stack[STACK_USED];
    for (size_t at = 0; at < sizeof stack; at += PAGE / 2) stack[at] = 0;
}

/* Until the child's mappings are registered, the kernel could fill its remote pages with zeros to make a huge page. */
static void stop_huge_pages(struct forking *forking)
{
    forking->huge = forking->evicted ? KERNEL(prctl, PR_GET_THP_DISABLE) : -1;
    if (forking->huge >= 0) KERNEL(prctl, PR_SET_THP_DISABLE, 1);
}

static void restore_huge_pages(const struct forking *forking)
{
    if (forking->huge >= 0) KERNEL(prctl, PR_SET_THP_DISABLE, forking->huge & 1, forking->huge & ~1L);
}

int fork_begin(struct forking *forking)
{
    *forking = (struct forking){.signals = lock_take(), .socket = -1, .huge = -1};
    forking->ticket = growth_before_fork();
    struct control *control = mover_control();
    if (control == NULL) return 1;
    forking->socket = prepare(control);
    forking->evicted = (int)control->evicted;
    if (forking->socket >= 0) {
        touch_stack();
        stop_huge_pages(forking);
        witness_pause();
        program_code_begin_fork();
    }
    if (forking->socket >= 0 || !control->watched) return 1;
    report_own("fork fails because the child could not reach its remote memory: ", explain(forking->socket));
    lock_release(forking->signals);
    return 0;
}

int fork_begin_in_library(struct forking *forking)
{
    if (!fork_begin(forking)) {
        errno = ENOMEM;
        return 0;
    }
    const volatile char *thread = __builtin_thread_pointer();
    for (size_t at = 0; at < (settings.musl ? 1 : THREAD_BYTES / 2); at += 256) (void)thread[at];
    (void)*(volatile int *)&errno;
    return 1;
}

void fork_end_in_parent(const struct forking *forking)
{
    ticket_return(forking->ticket);
    if (forking->socket >= 0) {
        if (!forking->shares_files) KERNEL(close, forking->socket);
        restore_huge_pages(forking);
        witness_resume();
        program_code_end_fork(0);
        mover_request(REQUEST_FORKED);
    }
    lock_release(forking->signals);
}

void fork_end_in_child(const struct forking *forking)
{
    mover_forget();
    program_code_end_fork(1);
    growth_begin_child(forking->ticket);
    if (forking->socket >= 0) {
        const char *why = mover_start(forking->socket, forking->evicted);
        KERNEL(close, forking->socket);
        restore_huge_pages(forking);
        if (why != NULL && forking->evicted) {
            report_own("a forked child exits because it cannot reach its remote memory: ", sandbox_explain(why));
            KERNEL(exit_group, EXIT_NO_MEMORY);
        }
        if (why != NULL) growth_give_up(why);
        else if (growth_is_watched()) mover_request(REQUEST_FORKED);
    }
    lock_release(forking->signals);
}

pid_t fork_guarded(void)
{
    struct forking forking;
    if (!fork_begin_in_library(&forking)) return -1;
    pid_t child = fork_unguarded();
    if (child == 0) fork_end_in_child(&forking);
    else fork_end_in_parent(&forking);
    if (child < 0) overcommit_explain(-errno);
    return child;
}
