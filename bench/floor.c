// Floors that need nothing of RUM: what the machine itself can do. One line of JSON per figure.
//   kernel.touch   first touch of anonymous memory, one page per fault
//   memcpy         copies of 4 KiB pages between two regions far larger than the caches; percentiles are of 16 copies
//   malloc.64, malloc.4096   malloc + free, per pair; percentiles are of 64 pairs
//   signal.*       ways to learn whether a mapped page is used, per page that is: its protection taken away and given
//                  back at the fault; all accessed bits cleared and summed up, which tells of whole areas only
// Usage: floor [--cpu N]
#include <fcntl.h>
#include <signal.h>

#include "measure.h"

// Each figure takes a tenth of a second or more: the machine's processor times, by which disturbed runs are told, are
// counted in hundredths.
enum { PAGE = 4096, PAGES = 65536, COPIES = 16, ROUNDS = 8 };

static struct histogram times;
static struct cpu_use before;
static uint64_t begun, last;

static void begin(void) {
    memset(&times, 0, sizeof times);
    before = cpu_now(NULL);
    begun = last = now_ns();
}

static void lap(void) {
    uint64_t now = now_ns();
    record(&times, now - last);
    last = now;
}

// each: operations per lap.
static void report(const char *name, int each) {
    printf("{\"name\":\"%s\",\"p50_us\":%.4f,\"p99_us\":%.4f,\"ops_per_s\":%.0f,", name,
           percentile_us(&times, 0.5) / each, percentile_us(&times, 0.99) / each,
           (double)times.total * each * 1e9 / (double)(last - begun));
    print_disturbance(before, cpu_now(NULL));
}

static void measure_malloc(const char *name, size_t size) {
    enum { LAPS = 200000, PAIRS = 64 };
    begin();
    for (int i = 0; i < LAPS; i++) {
        for (int j = 0; j < PAIRS; j++) {
            void *volatile block = malloc(size);
            free(block);
        }
        lap();
    }
    report(name, PAIRS);
}

static void permit(int number, siginfo_t *fault, void *context) {
    (void)number, (void)context;
    mprotect((void *)((uintptr_t)fault->si_addr & -(uintptr_t)PAGE), PAGE, PROT_READ | PROT_WRITE);
}

static void measure_protection(volatile unsigned char *m) {
    sigaction(SIGSEGV, &(struct sigaction){.sa_sigaction = permit, .sa_flags = SA_SIGINFO}, NULL);
    begin();
    for (size_t p = 0; p < PAGES / 2; p++) {
        mprotect((void *)(m + 2 * p * PAGE), PAGE, PROT_NONE);
        (void)m[2 * p * PAGE];
        lap();
    }
    report("signal.protection", 1);
    signal(SIGSEGV, SIG_DFL);
}

static void measure_accessed_bits(volatile unsigned char *m) {
    char sums[4096];
    int clear = open("/proc/self/clear_refs", O_WRONLY), rollup = open("/proc/self/smaps_rollup", O_RDONLY);
    begin();
    for (int round = 0; round < 2 * ROUNDS; round++) {
        if (write(clear, "1", 1) != 1) return;
        for (size_t p = 0; p < PAGES; p++) (void)m[p * PAGE];
        if (pread(rollup, sums, sizeof sums, 0) <= 0) return;
        lap();
    }
    report("signal.accessed", PAGES);
}

int main(int argc, char **argv) {
    if (argc == 3 && strcmp(argv[1], "--cpu") == 0) pin(atoi(argv[2]));
    unsigned char *m = map_pages((size_t)PAGES * PAGE);
    begin();
    for (size_t p = 0; p < PAGES; p++) {
        m[p * PAGE] = 1;
        lap();
    }
    report("kernel.touch", 1);

    measure_protection(m);
    measure_accessed_bits(m);

    unsigned char *copy = map_pages((size_t)PAGES * PAGE);
    for (int round = 0; round <= ROUNDS; round++) {  // the first round touches
        if (round == 1) begin();
        for (size_t p = 0; p < PAGES; p++) {
            memcpy(copy + p * PAGE, m + p * PAGE, PAGE);
            if (round > 0 && p % COPIES == COPIES - 1) lap();
        }
    }
    report("memcpy", COPIES);
    measure_malloc("malloc.64", 64);
    measure_malloc("malloc.4096", 4096);
    return 0;
}
