// Fault benchmark: the application's own view of remote memory, one figure per run as a line of JSON.
//
// Fills a region several times larger than the local cache, then touches it by a pattern and times each touch with the
// processor's time-stamp counter. Touches below HIT_NS were resident and count as hits, the rest as faults. The pager's
// floor is the same program with RUM_TRANSPORT=floor (pages come from this process), so that everything but the
// transport is equal. The pattern idle touches nothing for --ops seconds and prints the processor time that program and
// --peers used meanwhile.
//
// The pattern store is a scan that writes, and blend is a scan with a random read after every fourth page. With
// --silos, each thread has --mib of its own on one of them. With --apart, threads touch only their own part of the
// memory, as they do in a scan. With --ms, a scan lasts that long instead of --ops.
//
// --trace FILE also notes when each fault began and ended, in the form of the pager's and the silo's own
// (Rum.FastPath/Tracing): one thread.
//
// --laps measures for each line that comes, so that several programs can take turns.
//
// --memory local takes memory of this machine instead: what its own swap makes of it, in a control group with a limit
// (rum-bench sets it up).
//
// Usage: fault --pattern read|write|scan|store|blend|idle [--memory remote|local] [--mib 256] [--ops 200000]
//              [--threads 1] [--cpu N] [--seed 1] [--peers PID,...] [--trace FILE] [--laps] [--small-pages]
//              [--silos IP:PORT,...] [--ms N] [--apart]
#include <getopt.h>
#include <pthread.h>
#include <sys/prctl.h>
#include <x86intrin.h>

#include "measure.h"
#include "rum.h"

enum { PAGE = 4096, HIT_NS = 700, TOUCHED = 1, RESUMED = 8 };

enum pattern { READ, WRITE, SCAN, STORE, BLEND, IDLE };

struct worker {
    pthread_t thread;
    volatile unsigned char *memory;
    struct histogram faults;
    uint64_t touches;
    uint64_t hits;
    uint64_t sum;  // of what was read, so that no load is optimised away
    uint64_t seed;
    uint64_t wrong;
    int index;
};

static uint64_t pages, operations = 200000, lap_ns;
static enum pattern pattern = READ;
static int threads = 1, cpu = -1, local, by_turns, apart;
static const char *peers, *trace_path, *silos;
static uint64_t *trace;  // moments by twos; NULL: none
static uint64_t traced;
static double ns_per_tick;
static pthread_barrier_t start_line;

static void calibrate(void) {
    uint64_t n0 = now_ns(), t0 = __rdtsc();
    while (now_ns() - n0 < 20000000) {}
    ns_per_tick = (double)(now_ns() - n0) / (double)(__rdtsc() - t0);
}

// Every page carries its number in its first word, for good: whatever the pattern, a wrong page is noticed.
static void touch(struct worker *w, uint64_t page, int store) {
    volatile uint64_t *word = (volatile uint64_t *)(w->memory + page * PAGE);
    uint64_t t0 = __rdtsc();
    if (store)
        word[8] = t0;
    else
        w->sum += word[8];
    uint64_t ns = (uint64_t)((double)(__rdtsc() - t0) * ns_per_tick);
    if (word[0] != page + 1) w->wrong++;
    w->touches++;
    if (ns < HIT_NS)
        w->hits++;
    else
        record(&w->faults, ns);
}

static void touch_traced(struct worker *w, uint64_t page, int store) {
    uint64_t before = w->faults.total, begun = now_ns();
    touch(w, page, store);
    uint64_t ended = now_ns();
    if (w->faults.total == before) return;
    trace[traced++] = begun << 4 | TOUCHED;
    trace[traced++] = ended << 4 | RESUMED;
}

static int write_trace(void) {
    FILE *f = fopen(trace_path, "wb");
    int good = f != NULL && fwrite(trace, sizeof *trace, traced, f) == traced;
    if (f != NULL && fclose(f) != 0) good = 0;
    if (!good) fprintf(stderr, "fault: %s can't be written: %s\n", trace_path, strerror(errno));
    return good;
}

static void scan(struct worker *w, uint64_t share) {
    uint64_t length = silos ? pages : pages / (uint64_t)threads, first = silos ? 0 : length * (uint64_t)w->index;
    uint64_t end_ns = now_ns() + lap_ns;
    for (uint64_t i = 0; lap_ns ? now_ns() < end_ns : w->touches < share; i++) {
        touch(w, first + i % length, pattern == STORE);
        if (pattern == BLEND && i % 4 == 3) touch(w, (next_random(&w->seed) >> 1) % pages, 0);
    }
}

static void *work(void *argument) {
    struct worker *w = argument;
    uint64_t share = operations / (uint64_t)threads;
    pthread_barrier_wait(&start_line);
    if (pattern >= SCAN) {
        scan(w, share);
        return NULL;
    }
    uint64_t length = apart ? pages / (uint64_t)threads : pages, first = apart ? length * (uint64_t)w->index : 0;
    for (uint64_t i = 0; i < share; i++) {
        uint64_t r = next_random(&w->seed);
        int store = pattern == WRITE;
        if (trace != NULL)
            touch_traced(w, (r >> 1) % pages, store);
        else
            touch(w, first + (r >> 1) % length, store);
    }
    return NULL;
}

// Processor time of a process in nanoseconds, of its ended threads too; 0 where it is gone.
static uint64_t process_ns(pid_t pid) {
    clockid_t clock;
    struct timespec t;
    if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &t) != 0) return 0;
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static int measure_idle(void) {
    pid_t peer = peers == NULL ? -1 : (pid_t)strtol(peers, NULL, 10);
    sleep(7); // what the flush left to do, what the start leaves to compile, and the silo's web server, which rests
              // after five seconds
    struct cpu_use before = cpu_now(peers);
    uint64_t own = process_ns(getpid()), silo = peer < 0 ? 0 : process_ns(peer);
    sleep((unsigned)operations);
    own = process_ns(getpid()) - own;
    silo = peer < 0 ? 0 : process_ns(peer) - silo;
    printf("{\"p50_us\":%.1f,\"client_us\":%.1f,\"silo_us\":%.1f,", (double)(own + silo) / 1e3 / (double)operations,
           (double)own / 1e3 / (double)operations, (double)silo / 1e3 / (double)operations);
    print_disturbance(before, cpu_now(peers));
    rum_end();
    return 0;
}

static uint64_t pages_fetched(void) {
    static char statistics[1 << 16];
    if (local || rum_stats_json(statistics, sizeof statistics) == 0) return 0;
    const char *field = strstr(statistics, "\"pages_fetched\":");
    return field == NULL ? 0 : strtoull(strchr(field, ':') + 1, NULL, 10);
}

// Filled memory: local, on the next of --silos, or wherever the cluster puts it.
static volatile unsigned char *allocate(void) {
    Location at = {0};
    const char *silo = silos == NULL || *silos == 0 ? "" : silos;
    size_t length = strcspn(silo, ",");
    snprintf((char *)at.ip_addr, sizeof at.ip_addr, "%.*s", (int)length, silo);
    if (length > 0) silos += length + (silo[length] == ',');
    unsigned char *memory = local ? map_pages(pages * PAGE)
        : length > 0              ? rum_alloc_location(pages * PAGE, at)
                                  : rum_alloc(pages * PAGE);
    if (memory == NULL) {
        fprintf(stderr, "fault: %s\n", rum_last_error());
        exit(3);
    }
    for (uint64_t p = 0; p < pages; p++) fill_page(memory + p * PAGE, p);
    return memory;
}

// Returns how many pages were wrong.
static uint64_t measure_lap(struct worker *workers) {
    pthread_barrier_init(&start_line, NULL, (unsigned)threads + 1);
    for (int i = 0; i < threads; i++) {
        memset(&workers[i].faults, 0, sizeof workers[i].faults);
        workers[i].hits = workers[i].touches = 0;
        pthread_create(&workers[i].thread, NULL, work, &workers[i]);
    }
    uint64_t fetched = pages_fetched();
    struct cpu_use before = cpu_now(peers);
    pthread_barrier_wait(&start_line);
    uint64_t n0 = now_ns();
    for (int i = 0; i < threads; i++) pthread_join(workers[i].thread, NULL);
    uint64_t elapsed = now_ns() - n0;
    struct cpu_use after = cpu_now(peers);
    pthread_barrier_destroy(&start_line);

    static struct histogram all;
    memset(&all, 0, sizeof all);
    uint64_t hits = 0, wrong = 0, done = 0;
    for (int i = 0; i < threads; i++) {
        for (int b = 0; b < BUCKETS; b++) all.count[b] += workers[i].faults.count[b];
        all.total += workers[i].faults.total;
        hits += workers[i].hits;
        wrong += workers[i].wrong;
        done += workers[i].touches;
    }
    printf("{\"p50_us\":%.2f,\"p99_us\":%.2f,\"p999_us\":%.2f,\"ops_per_s\":%.0f,\"faults_per_s\":%.0f,\"hits\":%lu,"
           "\"faults\":%lu,\"wrong\":%lu,\"fetched\":%lu,",
           percentile_us(&all, 0.50), percentile_us(&all, 0.99), percentile_us(&all, 0.999),
           (double)done * 1e9 / (double)elapsed, (double)all.total * 1e9 / (double)elapsed, hits, all.total, wrong,
           pages_fetched() - fetched);
    print_disturbance(before, after);
    return wrong;
}

static enum pattern parse_pattern(const char *name) {
    static const char *const names[] = {"read", "write", "scan", "store", "blend", "idle"};
    for (int i = 0; i <= IDLE; i++)
        if (strcmp(name, names[i]) == 0) return (enum pattern)i;
    fprintf(stderr, "fault: no pattern \"%s\"; there are read, write, scan, store, blend, idle\n", name);
    exit(2);
}

int main(int argc, char **argv) {
    static const struct option options[] = {
        {"pattern", 1, 0, 'p'}, {"memory", 1, 0, 'M'}, {"mib", 1, 0, 'm'},  {"ops", 1, 0, 'o'},
        {"threads", 1, 0, 't'}, {"cpu", 1, 0, 'c'},    {"seed", 1, 0, 's'}, {"peers", 1, 0, 'P'},
        {"trace", 1, 0, 'T'},   {"laps", 0, 0, 'l'},   {"small-pages", 0, 0, 'S'}, {"silos", 1, 0, 'a'},
        {"ms", 1, 0, 'd'},      {"apart", 0, 0, 'A'}, {0, 0, 0, 0}};
    uint64_t mib = 256, seed = 1;
    for (int o; (o = getopt_long(argc, argv, "", options, NULL)) != -1;) {
        switch (o) {
            case 'p': pattern = parse_pattern(optarg); break;
            case 'M': local = strcmp(optarg, "local") == 0; break;
            case 'm': mib = strtoull(optarg, NULL, 10); break;
            case 'o': operations = strtoull(optarg, NULL, 10); break;
            case 't': threads = atoi(optarg); break;
            case 'c': cpu = atoi(optarg); break;
            case 's': seed = strtoull(optarg, NULL, 10); break;
            case 'P': peers = optarg; break;
            case 'T': trace_path = optarg; break;
            case 'l': by_turns = 1; break;
            case 'A': apart = 1; break;
            case 'a': silos = optarg; break;
            case 'd': lap_ns = strtoull(optarg, NULL, 10) * 1000000; break;
            case 'S': prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0); break;
            default: return 2;
        }
    }
    if (mib == 0 || operations == 0 || threads < 1 || threads > 64) {
        fprintf(stderr, "fault: --mib and --ops must be above 0, --threads from 1 to 64\n");
        return 2;
    }
    if (trace_path != NULL && (threads != 1 || by_turns || pattern >= SCAN)) {
        fprintf(stderr, "fault: --trace goes with one thread, one lap and read or write\n");
        return 2;
    }
    pin(cpu);
    calibrate();
    if (!local && rum_init(NULL) != 0) {
        fprintf(stderr, "fault: %s\n", rum_last_error());
        return 3;
    }
    pages = mib * 256;
    struct worker *workers = calloc((size_t)threads, sizeof *workers);
    for (int i = 0; i < threads; i++) {
        workers[i].index = i;
        workers[i].seed = seed * 0x9e3779b97f4a7c15u + (uint64_t)i + 1;
        workers[i].memory = i == 0 || silos != NULL ? allocate() : workers[0].memory;
    }
    if (!local) rum_flush_cache();

    if (pattern == IDLE) return measure_idle();

    if (trace_path != NULL) {
        size_t bytes = 2 * operations * sizeof *trace;
        trace = (uint64_t *)map_pages(bytes);
        memset(trace, 0, bytes);  // there before the first note
    }
    uint64_t wrong = 0;
    for (int laps = 0; next_lap(by_turns, &laps);) wrong = measure_lap(workers);
    if (trace != NULL && !write_trace()) return 3;
    if (!local) {
        for (int i = 0; i < (silos != NULL ? threads : 1); i++) rum_free((void *)workers[i].memory);
        rum_end();
    }
    free(workers);
    return wrong == 0 ? 0 : 1;
}
