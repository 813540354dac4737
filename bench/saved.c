// The segment of the snapshot benchmarks. Usage: saved fill|change|check MIB
// fill writes every page, change rewrites 1% of them at random, and check compares every page after both.
#include "measure.h"
#include "rum.h"

enum { PAGE = 4096, WORDS = PAGE / sizeof(uint64_t) };

static const char name[] = "rum-bench saved";

static int failed(void) {
    (void)fprintf(stderr, "saved: %s\n", rum_last_error());
    return 3;
}

static uint64_t word_of(size_t index, uint64_t changed) { return (index + 1) * 0x9e3779b97f4a7c15U + changed; }

// Marks the same hundredth of the pages on every call.
static unsigned char *choose(size_t pages) {
    unsigned char *chosen = calloc(pages, 1);
    uint64_t state = 7;
    for (size_t count = 0; chosen != NULL && count < pages / 100;) {
        size_t page = next_random(&state) % pages;
        count += !chosen[page];
        chosen[page] = 1;
    }
    return chosen;
}

int main(int count, char **arguments) {
    if (count != 3) return 2;
    int fills = strcmp(arguments[1], "fill") == 0, checks = strcmp(arguments[1], "check") == 0;
    size_t bytes = (size_t)strtoul(arguments[2], NULL, 10) << 20, pages = bytes / PAGE, wrong = 0;
    if (pages == 0 || rum_init(NULL) != 0) return failed();
    uint64_t *memory =
        fills ? rum_alloc_hash(bytes, rum_key(name)) : rum_open(name, checks ? RUM_READ : RUM_WRITE, NULL);
    if (memory == NULL) return failed();
    unsigned char *chosen = choose(pages);
    if (chosen == NULL) return 3;
    for (size_t page = 0; page < pages; page++) {
        if (!fills && !checks && !chosen[page]) continue;
        for (size_t i = page * WORDS; i < (page + 1) * WORDS; i++) {
            if (checks) wrong += memory[i] != word_of(i, chosen[page]);
            else memory[i] = word_of(i, !fills);
        }
    }
    free(chosen);
    if (wrong > 0) (void)fprintf(stderr, "saved: %zu words are wrong\n", wrong);
    return rum_end() != 0 ? failed() : wrong > 0;
}
