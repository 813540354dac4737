// Files on remote memory: pages read by random number, or a file written in pieces, so many outstanding. One line of
// JSON for each lap; the rate is in pages. Usage: file [--write] [--depth N] [--bytes N] [--mib N] [--ops N] [--cpu N]
// [--peers PID,...] [--laps]
#include <getopt.h>
#include <pthread.h>
#include <semaphore.h>

#include "measure.h"
#include "rum.h"

enum { PAGE = 4096, DEPTH_MAX = 256 };

static struct histogram times;
static rum_file *file;
static sem_t idle;
static struct request {
    char *buffer;
    uint64_t begun;
    struct request *next;
} requests[DEPTH_MAX], *spare;
static pthread_mutex_t door = PTHREAD_MUTEX_INITIALIZER;

static void failed(void) {
    fprintf(stderr, "file: %s\n", rum_last_error());
    exit(3);
}

static void give(struct request *request) {
    pthread_mutex_lock(&door);
    request->next = spare;
    spare = request;
    pthread_mutex_unlock(&door);
    sem_post(&idle);
}

static struct request *take(void) {
    while (sem_wait(&idle) != 0) {}
    pthread_mutex_lock(&door);
    struct request *request = spare;
    spare = request->next;
    pthread_mutex_unlock(&door);
    return request;
}

static void ended(void *state, int64_t bytes, int error) {
    struct request *request = state;
    (void)bytes;
    if (error != 0) failed();
    uint64_t ns = now_ns() - request->begun;
    pthread_mutex_lock(&door);
    record(&times, ns);
    pthread_mutex_unlock(&door);
    give(request);
}

// One at a time is waited for; more are under way beside each other.
static void run(int writes, int depth, size_t bytes, uint64_t places, uint64_t operations, uint64_t *random) {
    for (uint64_t i = 0; i < operations; i++) {
        uint64_t at = (writes ? i % places : next_random(random) % places) * bytes;
        struct request *request = depth == 1 ? &requests[0] : take();
        request->begun = now_ns();
        if (depth == 1) {
            if ((writes ? rum_file_write(file, at, request->buffer, bytes)
                        : rum_file_read(file, at, request->buffer, bytes))
                != (int64_t)bytes)
                failed();
            record(&times, now_ns() - request->begun);
        } else if (writes) {
            rum_file_write_async(file, at, request->buffer, bytes, ended, request);
        } else {
            rum_file_read_async(file, at, request->buffer, bytes, ended, request);
        }
    }
    if (depth == 1) return;
    for (int i = 0; i < depth; i++) take();
    for (int i = 0; i < depth; i++) give(&requests[i]);
}

int main(int argc, char **argv) {
    static const struct option options[] = {{"write", 0, 0, 'w'}, {"depth", 1, 0, 'd'}, {"bytes", 1, 0, 'b'},
                                            {"mib", 1, 0, 'm'},   {"ops", 1, 0, 'o'},   {"cpu", 1, 0, 'c'},
                                            {"peers", 1, 0, 'P'}, {"laps", 0, 0, 'l'},  {0, 0, 0, 0}};
    const char *peers = NULL;
    int writes = 0, depth = 1, cpu = -1, by_turns = 0, laps = 0;
    size_t bytes = PAGE, mib = 64;
    uint64_t operations = 100000, random = 7;
    for (int o; (o = getopt_long(argc, argv, "", options, NULL)) != -1;) {
        switch (o) {
            case 'w': writes = 1; break;
            case 'd': depth = atoi(optarg); break;
            case 'b': bytes = strtoul(optarg, NULL, 10); break;
            case 'm': mib = strtoul(optarg, NULL, 10); break;
            case 'o': operations = strtoul(optarg, NULL, 10); break;
            case 'c': cpu = atoi(optarg); break;
            case 'P': peers = optarg; break;
            case 'l': by_turns = 1; break;
            default: return 2;
        }
    }
    if (depth < 1 || depth > DEPTH_MAX || bytes == 0 || bytes > mib << 20) return 2;
    pin(cpu);
    if (rum_init(NULL) != 0) failed();
    rum_dir *dir = rum_dir_open("rum-bench", RUM_WRITE, 0, 5);
    if (dir == NULL || (file = rum_file_open(dir, "file", 1)) == NULL) failed();
    sem_init(&idle, 0, 0);
    for (int i = 0; i < depth; i++) {
        requests[i].buffer = (char *)map_pages((bytes + PAGE - 1) & -(size_t)PAGE);
        for (size_t page = 0; page < bytes / PAGE; page++)
            fill_page((unsigned char *)requests[i].buffer + page * PAGE, page);
        if (bytes < PAGE) memset(requests[i].buffer, 1, bytes);
        if (depth > 1) give(&requests[i]);
    }
    uint64_t places = (mib << 20) / bytes;
    char *page = (char *)map_pages(1 << 20);
    for (size_t at = 0; at < mib; at++) {
        for (size_t i = 0; i < 256; i++) fill_page((unsigned char *)page + i * PAGE, at * 256 + i);
        if (rum_file_write(file, at << 20, page, 1 << 20) != 1 << 20) failed();
    }
    run(writes, depth, bytes, places, operations / 10 + 1, &random);
    while (next_lap(by_turns, &laps)) {
        memset(&times, 0, sizeof times);
        struct cpu_use before = cpu_now(peers);
        uint64_t begun = now_ns();
        run(writes, depth, bytes, places, operations, &random);
        double seconds = (double)(now_ns() - begun) / 1e9;
        printf("{\"p50_us\":%.2f,\"p99_us\":%.2f,\"ops_per_s\":%.0f,", percentile_us(&times, 0.5),
               percentile_us(&times, 0.99), (double)operations * (double)(bytes > PAGE ? bytes / PAGE : 1) / seconds);
        print_disturbance(before, cpu_now(peers));
    }
    if (rum_file_close(file) != 0 || rum_file_delete(dir, "file") != 0 || rum_dir_close(dir) != 0) failed();
    return rum_end();
}
