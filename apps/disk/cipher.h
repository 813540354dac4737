/* libcrypto's XTS-AES-128 for swap, with one page as the data unit and its number as the tweak. */
#ifndef RUM_DISK_CIPHER_H
#define RUM_DISK_CIPHER_H

#include <openssl/evp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { CIPHER_KEY_BYTES = 32, CIPHER_UNIT = 4096 };

/* For one thread at a time. Only cipher_init allocates memory, which tests/Disk/cipher.c verifies. */
struct cipher {
    EVP_CIPHER_CTX *encrypt, *decrypt;
};

/* All three return false if libcrypto fails. */
bool cipher_init(struct cipher *cipher, const uint8_t key[CIPHER_KEY_BYTES]);

/* In place. The offset and the length are multiples of CIPHER_UNIT. */
bool cipher_encrypt(const struct cipher *cipher, uint64_t offset, void *data, size_t length);

/* A page of zeros was never written, and stays zeros. */
bool cipher_decrypt(const struct cipher *cipher, uint64_t offset, void *data, size_t length);

#endif
