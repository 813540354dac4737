/* A job that grows, forks, frees and verifies its memory until a line arrives on stdin. usage: churn SEED */
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum { BLOCKS = 16, WORDS_MAX = 2 << 20, PAUSE_MS = 50, STEPS_PER_PHASE = 200 };

static struct block {
    uint64_t *words, pattern;
    size_t count;
} blocks[BLOCKS];
static uint64_t state, verified;

static uint64_t below(uint64_t limit)
{
    state = state * 6364136223846793005u + 1442695040888963407u;
    return (state >> 24) % limit;
}

static void require(int condition, const char *what)
{
    if (condition) return;
    dprintf(STDERR_FILENO, "FAILED: %s\n", what);
    _exit(1);
}

static void verify(const struct block *block)
{
    for (size_t i = 0; i < block->count; i++) require(block->words[i] == block->pattern * (i + 1), "a wrong word");
    verified += block->count * sizeof(uint64_t);
}

static void fill(struct block *block, size_t from)
{
    if (from == 0) block->pattern = below(UINT32_MAX);
    for (size_t i = from; i < block->count; i++) block->words[i] = block->pattern * (i + 1);
}

static void resize(struct block *block, size_t count)
{
    size_t before = block->count;
    uint64_t *words = realloc(block->words, count * sizeof(uint64_t));
    require(words != NULL, "realloc");
    *block = (struct block){words, block->pattern, count};
    fill(block, before);
}

/* Neither process may see what the other stores afterwards. */
static void fork_and_diverge(struct block *ours, struct block *theirs)
{
    pid_t child = fork();
    require(child >= 0, "fork");
    fill(child == 0 ? theirs : ours, 0);
    verify(ours);
    verify(theirs);
    if (child == 0) _exit(0);
    int status = -1;
    require(waitpid(child, &status, 0) == child && status == 0, "a child failed or was killed");
}

int main(int argc, char **argv)
{
    require(argc == 2, "usage: churn SEED");
    state = strtoull(argv[1], NULL, 10);
    for (int i = 0; i < BLOCKS; i++) resize(&blocks[i], WORDS_MAX / 2);
    dprintf(STDOUT_FILENO, "filled\n");
    long steps = 0;
    for (struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN}; poll(&input, 1, PAUSE_MS) != 1; steps++) {
        struct block *block = &blocks[below(BLOCKS)];
        /* Every third phase frees most memory, so that capacity is returned and requested again. */
        uint64_t choice = below(10), most = steps / STEPS_PER_PHASE % 3 == 2 ? WORDS_MAX / 8 : WORDS_MAX;
        if (choice < 4) resize(block, 1 + below(most));
        else if (choice < 8) verify(block);
        else if (choice == 8) fill(block, 0);
        else fork_and_diverge(block, &blocks[below(BLOCKS)]);
    }
    for (int i = 0; i < BLOCKS; i++) verify(&blocks[i]);
    printf("operations=%ld bytes_verified=%lu\n", steps, verified);
    return 0;
}
