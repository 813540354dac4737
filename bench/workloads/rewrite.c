// Changes every word of 512 MiB four times, and prints a checksum.
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

enum { PASSES = 4, WORDS = 1 << 26 };

int main(void)
{
    uint64_t *words = calloc(WORDS, sizeof *words), sum = 1;
    if (words == NULL) return 1;
    for (int pass = 0; pass < PASSES; pass++) {
        for (size_t i = 0; i < WORDS; i++) sum += words[i] += sum ^ i;
    }
    printf("%llx\n", (unsigned long long)sum);
    free(words);
    return 0;
}
