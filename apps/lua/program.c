#include "program.h"

#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <rum.h>

/* Rum.Client/Pager/Abi/ProgramExports.cs. */
int rum_client_program_read(const char *name, int count, char **words, struct program *program);
int rum_client_program_serve(void);
int rum_client_program_stop(void);

/* Those of the servers. */
enum { FAILED = 1, USAGE = 2, NO_SILO = 3 };

static const char Name[] = "rum-lua";

static struct program program;
static pthread_mutex_t held = PTHREAD_MUTEX_INITIALIZER;
static sem_t asked;

static int fail(int code)
{
    fprintf(stderr, "%s: %s\n", Name, rum_last_error());
    return code;
}

static void on_terminate(int number)
{
    (void)number;
    sem_post(&asked);
}

/*
 * A thread of its own: the script may be anywhere, in a coroutine or in a call that waits. It runs on meanwhile, but
 * does nothing to a segment any more.
 */
static void *stop(void *unused)
{
    (void)unused;
    rum_last_error_code(); /* a thread's first call of the library must be one of rum.h */
    while (sem_wait(&asked) != 0) {}
    program_hold();
    if (rum_client_program_stop() != 0) _exit(fail(FAILED));
    if (program.is_server) _exit(EXIT_SUCCESS);
    /* A script that was cut short has not succeeded: it ends as under lua5.4. A container's first process can't. */
    raise(SIGTERM);
    _exit(128 + SIGTERM);
}

void program_watch(void)
{
    static int watches;
    struct sigaction before, once = {.sa_handler = on_terminate, .sa_flags = SA_RESTART | SA_RESETHAND};
    pthread_t thread;
    if (watches || sigaction(SIGTERM, NULL, &before) != 0 || before.sa_handler != SIG_DFL) return;
    sem_init(&asked, 0, 0);
    watches = pthread_create(&thread, NULL, stop, NULL) == 0;
    if (!watches) return;
    /* The library writes segments back at the exit, which a stop must not cut short. */
    atexit(program_hold);
    sigaction(SIGTERM, &once, NULL);
}

void program_hold(void) { pthread_mutex_lock(&held); }

void program_release(void) { pthread_mutex_unlock(&held); }

struct program program_begin(int count, char **words)
{
    rum_last_error_code(); /* as in stop */
    if (rum_client_program_read(Name, count > 0 ? count - 1 : 0, words + 1, &program) != 0) exit(fail(USAGE));
    if (!program.is_server) return program;
    program_watch();
    if (rum_init(NULL) != 0 || rum_client_program_serve() != 0)
        exit(fail(strcmp(rum_error_name(rum_last_error_code()), "Unavailable") == 0 ? NO_SILO : FAILED));
    return program;
}
