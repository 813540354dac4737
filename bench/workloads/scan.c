/*
 * Eight threads scan their parts of an array under rum run. It prints the CPU time for one page, in microseconds, of
 * the busiest of RUM's threads in the job, and of all of them together.
 */
#include <glob.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { THREADS = 8, PART_PAGES = 32768, PAGE_WORDS = 512, PASSES = 3, TASKS_MAX = 256, PATH_BYTES = 96 };

static char tasks[TASKS_MAX][PATH_BYTES];
static int task_count;
static pthread_barrier_t phase;

static void require(int condition, const char *error)
{
    if (condition) return;
    (void)fprintf(stderr, "scan: %s\n", error);
    exit(1);
}

static void *scan(void *unused)
{
    volatile uint64_t *words = malloc(sizeof *words * PART_PAGES * PAGE_WORDS);
    require(words != NULL, "out of memory");
    for (size_t page = 0; page < PART_PAGES; page++) words[page * PAGE_WORDS] = ~page;
    /* The first pass is not measured, because it also writes the changed pages back. */
    for (int pass = 0; pass <= PASSES; pass++) {
        for (size_t page = 0; page < PART_PAGES; page++) require(words[page * PAGE_WORDS] == ~page, "wrong data");
        for (int turn = 0; pass == 0 && turn < 2; turn++) pthread_barrier_wait(&phase);
    }
    for (int turn = 0; turn < 2; turn++) pthread_barrier_wait(&phase);
    free((void *)words);
    return unused;
}

/* Returns the first line of a task's file, which is empty if the task has exited. */
static const char *line_of(const char *task, const char *name)
{
    static char line[PATH_BYTES];
    char path[2 * PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/%s", task, name);
    FILE *file = fopen(path, "r");
    if (file == NULL || fgets(line, sizeof line, file) == NULL) line[0] = 0;
    if (file != NULL) (void)fclose(file);
    return line;
}

/* The mover, and the threads of rum-pager. No other job may run meanwhile. */
static void find_tasks(void)
{
    glob_t found;
    require(glob("/proc/[0-9]*/task/*", 0, NULL, &found) == 0, "cannot list the threads");
    for (size_t i = 0; i < found.gl_pathc && task_count < TASKS_MAX; i++) {
        const char *task = found.gl_pathv[i];
        if (strcmp(line_of(task, "comm"), "rum-mover\n") == 0
            || strcmp(line_of(task, "../../comm"), "rum-pager\n") == 0)
            (void)snprintf(tasks[task_count++], PATH_BYTES, "%s", task);
    }
    globfree(&found);
    require(task_count > 0, "it must run under rum run, with less memory than it needs");
}

static double cpu_us(int task) { return strtod(line_of(tasks[task], "schedstat"), NULL) / 1000; }

int main(void)
{
    pthread_t threads[THREADS];
    double before[TASKS_MAX] = {0}, most = 0, all = 0, pages = (double)THREADS * PART_PAGES * PASSES;
    pthread_barrier_init(&phase, NULL, THREADS + 1);
    for (int i = 0; i < THREADS; i++) require(pthread_create(&threads[i], NULL, scan, NULL) == 0, "no thread");
    pthread_barrier_wait(&phase);
    find_tasks();
    for (int task = 0; task < task_count; task++) before[task] = cpu_us(task);
    pthread_barrier_wait(&phase);
    pthread_barrier_wait(&phase);
    for (int task = 0; task < task_count; task++) {
        double spent = cpu_us(task) - before[task];
        most = spent > most ? spent : most;
        all += spent > 0 ? spent : 0;
    }
    pthread_barrier_wait(&phase);
    for (int i = 0; i < THREADS; i++) pthread_join(threads[i], NULL);
    printf("{\"busiest\": %.2f, \"all\": %.2f}\n", most / pages, all / pages);
    return 0;
}
