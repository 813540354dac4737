// Fills 2 GiB, then starts /bin/true with fork and exec. Prints the median time to stderr, and a checksum to stdout.
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "workload.h"

enum { FORKS = 21, WORDS = 1 << 28 };

static int64_t now_us(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

static int compare(const void *a, const void *b) {
    return (*(const int64_t *)a > *(const int64_t *)b) - (*(const int64_t *)a < *(const int64_t *)b);
}

int main(void) {
    uint64_t *words = allocate(WORDS, sizeof *words);
    for (uint64_t i = 0; i < WORDS; i++) words[i] = (i + 1) * 0x9e3779b97f4a7c15U;
    int64_t times[FORKS];
    for (int i = 0; i < FORKS; i++) {
        int64_t begun = now_us();
        pid_t child = fork();
        require(child >= 0, "fork");
        if (child == 0) {
            execl("/bin/true", "true", NULL);
            _exit(127);
        }
        int status = 0;
        require(waitpid(child, &status, 0) == child && status == 0, "/bin/true");
        times[i] = now_us() - begun;
    }
    qsort(times, FORKS, sizeof *times, compare);
    (void)fprintf(stderr, "median: %ld us\n", times[FORKS / 2]);
    uint64_t sum = 0;
    for (uint64_t i = 0; i < WORDS; i += 32771) sum += words[i];
    printf("%lx\n", sum);
    free(words);
    return 0;
}
