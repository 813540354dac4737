/* usage: load write|read COUNTS NUMBER
 * Passes over remote memory without end, checks each page, and counts it in its own row of the file COUNTS.
 * The second word of the row has the pages that were written or read, which leaves out hits in the cache. */
#include <fcntl.h>
#include <pthread.h>
#include <rum.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { PAGES = 2048, PAGE = 4096, WORDS = PAGE / sizeof(long) };

static int writes;

static void *report_moved(void *word)
{
    const char *name = writes ? "\"pages_written\":" : "\"pages_read\":";
    for (char json[8192];; usleep(50000)) {
        rum_stats_json(json, sizeof json);
        const char *field = strstr(json, name);
        if (field == NULL) abort();
        *(volatile long *)word = strtol(field + strlen(name), NULL, 10);
    }
}

int main(int argc, char **argv)
{
    if (argc != 4) return 2;
    writes = strcmp(argv[1], "write") == 0;
    long *counts = mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, open(argv[2], O_RDWR), 0);
    if (counts == MAP_FAILED) return 2;
    volatile long *count = counts + 2 * strtol(argv[3], NULL, 10);
    volatile long *memory = rum_init(NULL) != 0 ? NULL : rum_calloc(PAGES, PAGE);
    if (memory == NULL) {
        fprintf(stderr, "load: %s\n", rum_last_error());
        return 2;
    }
    pthread_t reporter;
    if (pthread_create(&reporter, NULL, report_moved, (long *)count + 1) != 0) return 2;
    for (long pass = 0, written = 0;; pass++) {
        int changes = writes || pass == 0;
        for (long page = 0; page < PAGES; page++, ++*count) {
            if (memory[page * WORDS] != written * (page + 1)) {
                fprintf(stderr, "load: page %ld is wrong in pass %ld\n", page, pass);
                return 1;
            }
            if (changes) memory[page * WORDS] += page + 1;
        }
        written += changes;
    }
}
