/*
 * Sessions one after the other, each from a thread of its own that ends with it; what was written is read back from the
 * silo. Arguments: how many.
 */
#include <pthread.h>
#include <rum.h>
#include <stdio.h>
#include <stdlib.h>

static void *session(void *number)
{
    const size_t size = 12u << 20, page = 4096;
    size_t wrong = 0;
    if (rum_init(NULL) != 0) {
        printf("session %zu: %s\n", (size_t)number, rum_last_error());
        exit(1);
    }
    char *memory = rum_alloc(size);
    if (!memory) {
        printf("session %zu: %s\n", (size_t)number, rum_last_error());
        exit(1);
    }
    for (size_t i = 0; i < size; i += page) memory[i] = (char)(i / page + (size_t)number);
    for (size_t i = 0; i < size; i += page) wrong += memory[i] != (char)(i / page + (size_t)number);
    rum_free(memory);
    if (rum_end() != 0 || wrong) {
        printf("session %zu: %zu pages were wrong\n", (size_t)number, wrong);
        exit(1);
    }
    return NULL;
}

int main(int argc, char **argv)
{
    for (size_t i = 1, count = argc > 1 ? (size_t)atoi(argv[1]) : 16; i <= count; i++) {
        pthread_t thread;
        if (pthread_create(&thread, NULL, session, (void *)i) != 0) return 1;
        pthread_join(thread, NULL);
    }
    return 0;
}
