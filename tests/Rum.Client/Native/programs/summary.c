/* Jobs whose memory JobSummaryTests.cs knows. */
#include "check.h"

#include <signal.h>
#include <sys/mman.h>

enum { MIB = 1 << 20, PART = 24 * MIB };

static char *filled(size_t bytes, uint64_t seed)
{
    char *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    CHECK(memory != MAP_FAILED, "mmap");
    fill(memory, bytes, seed);
    return memory;
}

static int resident_percent(char *memory)
{
    static unsigned char pages[PART / PAGE];
    int count = 0;
    CHECK(mincore(memory, PART, pages) == 0, "mincore");
    for (size_t i = 0; i < sizeof pages; i++) count += pages[i] & 1;
    return 100 * count / (int)sizeof pages;
}

/* The peak is over before the pager's next regular measurement. */
static void peaks_briefly(void)
{
    size_t bytes = (size_t)4 * PART;
    char *memory = filled(bytes, 1);
    for (int pass = 0; pass < 3; pass++) verify(memory, bytes, 1);
    munmap(memory, bytes);
}

/* Pages of zeros take no room on the silos. */
static void keeps_zeros(void)
{
    size_t bytes = (size_t)4 * PART;
    volatile char *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    for (int pass = 0; pass < 3; pass++)
        for (size_t at = 0; at < bytes; at += PAGE) memory[at] = 0;
}

static void waits_for_a_signal(void)
{
    filled(PART, 1);
    puts("filled");
    fflush(stdout);
    pause();
}

static void reads_at_random_for_ever(void)
{
    volatile char *memory = filled(PART, 1);
    for (unsigned seed = 1;;) (void)memory[rand_r(&seed) % PART];
}

/* The cache holds two and a half parts. Without the advice, the oldest would leave. */
static void advises(int advice)
{
    char *oldest = filled(PART, 1), *cold = filled(PART, 2);
    CHECK(madvise(cold, PART, advice) == 0, "madvise");
    filled(PART, 3);
    int kept = resident_percent(oldest), advised = resident_percent(cold);
    CHECK(kept >= 95 && advised <= 60, "%d%% of the oldest part and %d%% of the cold one are local", kept, advised);
    verify(cold, PART, 2);
}

static void advises_cold_while_it_fits(void) { advises(MADV_COLD); }

static void advises_pageout_while_it_pages(void)
{
    munmap(filled((size_t)3 * PART, 0), (size_t)3 * PART);
    advises(MADV_PAGEOUT);
}

static const struct test tests[] = {
    {"peaks_briefly", peaks_briefly},
    {"keeps_zeros", keeps_zeros},
    {"waits_for_a_signal", waits_for_a_signal},
    {"reads_at_random_for_ever", reads_at_random_for_ever},
    {"advises_cold_while_it_fits", advises_cold_while_it_fits},
    {"advises_pageout_while_it_pages", advises_pageout_while_it_pages},
};

int main(int argc, char **argv) { return RUN(tests); }
