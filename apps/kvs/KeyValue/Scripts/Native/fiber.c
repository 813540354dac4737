/*
 * The stack that scripts run on. makecontext enters it once; after that _longjmp switches, because swapcontext makes a
 * system call each time.
 *
 * A signal stops a script. Lua's hooks would not do: they do not run within a pattern match or a sort.
 */
#undef _FORTIFY_SOURCE /* its longjmp refuses to change stacks */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <ucontext.h>

#include "vm.h"

/* Ignored by default, and not used by .NET. */
#define STOP_SIGNAL SIGURG

enum { GUARD_BYTES = 1 << 20 };

bool fiber_map(struct vm *vm)
{
    char *all = mmap(NULL, GUARD_BYTES + STACK_BYTES, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (all == MAP_FAILED) return false;
    vm->stack = all + GUARD_BYTES;
    madvise(vm->stack, STACK_BYTES, MADV_NOHUGEPAGE);
    if (mprotect(vm->stack, STACK_BYTES, PROT_READ | PROT_WRITE) == 0) return true;
    fiber_unmap(vm);
    return false;
}

void fiber_unmap(struct vm *vm)
{
    munmap(vm->stack - GUARD_BYTES, GUARD_BYTES + STACK_BYTES);
}

void fiber_forget(struct vm *vm)
{
    vm->has_fiber = false;
    madvise(vm->stack, STACK_BYTES, MADV_DONTNEED);
}

void fiber_adopt(struct vm *vm)
{
    static _Thread_local bool is_unblocked;
    if (!is_unblocked) {
        sigset_t stop;
        sigemptyset(&stop);
        sigaddset(&stop, STOP_SIGNAL);
        is_unblocked = pthread_sigmask(SIG_UNBLOCK, &stop, NULL) == 0;
    }
    vm->thread = pthread_self();
    atomic_store(&vm->must_stop, false);
}

/* Each job may be on another thread, so nothing thread-local is kept here. */
static void serve(void)
{
    for (;;) {
        job_run();
        fiber_yield(SCRIPT_DONE);
    }
}

enum script_event fiber_enter(struct vm *vm)
{
    if (_setjmp(vm->host) != 0) return vm->event;
    if (vm->has_fiber) _longjmp(vm->fiber, 1);
    vm->has_fiber = true;
    ucontext_t first;
    getcontext(&first);
    first.uc_stack = (stack_t){.ss_sp = vm->stack, .ss_size = STACK_BYTES};
    first.uc_link = NULL;
    makecontext(&first, serve, 0);
    setcontext(&first);
    perror("rum: cannot switch to the stack of scripts; aborting the process");
    abort();
}

void fiber_abandon(enum script_event why)
{
    struct vm *vm = current;
    stops_defer(vm);
    vm->event = why;
    _longjmp(vm->host, 1);
}

__attribute__((noinline)) void fiber_yield(enum script_event event)
{
    struct vm *vm = current;
    if (_setjmp(vm->fiber) == 0) fiber_abandon(event);
    stops_allow(vm);
}

/* Outside Lua it does nothing: stops_allow sees must_stop on the way back in. */
static void on_stop(int signal)
{
    (void)signal;
    struct vm *vm = current;
    if (vm != NULL && atomic_load(&vm->in_lua) && atomic_load(&vm->must_stop)) fiber_abandon(SCRIPT_STOPPED);
}

void fiber_interrupt(struct vm *vm)
{
    /* SA_NODEFER, because the handler may not return, and the signal would stay blocked. */
    struct sigaction action = {.sa_handler = on_stop, .sa_flags = SA_NODEFER | SA_RESTART};
    sigaction(STOP_SIGNAL, &action, NULL);
    atomic_store(&vm->must_stop, true);
    pthread_kill(vm->thread, STOP_SIGNAL);
}
