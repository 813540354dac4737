#include "cipher.h"

#include <endian.h>
#include <string.h>

bool cipher_init(struct cipher *cipher, const uint8_t key[CIPHER_KEY_BYTES])
{
    cipher->encrypt = EVP_CIPHER_CTX_new();
    cipher->decrypt = EVP_CIPHER_CTX_new();
    return cipher->encrypt != NULL && cipher->decrypt != NULL &&
           EVP_EncryptInit_ex(cipher->encrypt, EVP_aes_128_xts(), NULL, key, NULL) == 1 &&
           EVP_DecryptInit_ex(cipher->decrypt, EVP_aes_128_xts(), NULL, key, NULL) == 1;
}

static bool transform(EVP_CIPHER_CTX *context, uint64_t offset, uint8_t *page)
{
    enum { SAME_DIRECTION = -1 };
    uint64_t tweak[2] = {htole64(offset / CIPHER_UNIT), 0};
    int length;
    return EVP_CipherInit_ex(context, NULL, NULL, NULL, (const uint8_t *)tweak, SAME_DIRECTION) == 1 &&
           EVP_CipherUpdate(context, page, &length, page, CIPHER_UNIT) == 1;
}

bool cipher_encrypt(const struct cipher *cipher, uint64_t offset, void *data, size_t length)
{
    for (size_t at = 0; at < length; at += CIPHER_UNIT)
        if (!transform(cipher->encrypt, offset + at, (uint8_t *)data + at)) return false;
    return true;
}

bool cipher_decrypt(const struct cipher *cipher, uint64_t offset, void *data, size_t length)
{
    for (size_t at = 0; at < length; at += CIPHER_UNIT) {
        uint8_t *page = (uint8_t *)data + at;
        bool zeros = page[0] == 0 && memcmp(page, page + 1, CIPHER_UNIT - 1) == 0;
        if (!zeros && !transform(cipher->decrypt, offset + at, page)) return false;
    }
    return true;
}
