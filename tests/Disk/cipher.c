/* Fails unless swap's cipher hides equal pages, restores them, and allocates nothing after its start. */
#include "../../apps/disk/cipher.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int allocations;

static void *reallocate(void *old, size_t bytes, const char *file, int line)
{
    (void)file, (void)line;
    allocations++;
    return realloc(old, bytes);
}

static void *allocate(size_t bytes, const char *file, int line) { return reallocate(NULL, bytes, file, line); }

static void require(bool holds, const char *what)
{
    if (holds) return;
    fprintf(stderr, "failed: %s\n", what);
    exit(1);
}

int main(void)
{
    static uint8_t plain[3][CIPHER_UNIT], data[3][CIPHER_UNIT];
    const uint64_t offset = (uint64_t)CIPHER_UNIT << 31;
    struct cipher cipher;
    for (size_t i = 0; i < CIPHER_UNIT; i++) plain[0][i] = plain[1][i] = (uint8_t)i;
    memcpy(data, plain, sizeof data);
    require(CRYPTO_set_mem_functions(allocate, reallocate, NULL) == 1, "counting allocations");
    require(cipher_init(&cipher, plain[0]) && allocations > 0, "starting");
    allocations = 0;
    require(cipher_encrypt(&cipher, offset, data, 2 * sizeof data[0]), "encrypting");
    require(memcmp(data[0], plain[0], CIPHER_UNIT) != 0 && memcmp(data[0], data[1], CIPHER_UNIT) != 0, "hiding pages");
    for (size_t page = 3; page-- > 0;)
        require(cipher_decrypt(&cipher, offset + page * CIPHER_UNIT, data[page], CIPHER_UNIT), "decrypting");
    require(memcmp(data, plain, sizeof data) == 0, "restoring the pages, and one that was never written");
    require(allocations == 0, "allocating nothing");
    return 0;
}
