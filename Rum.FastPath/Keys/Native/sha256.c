/* SHA-256 and its HMAC are libsodium's, which erases its state at the end. */
#include "seal.h"

#include <sodium/crypto_auth_hmacsha256.h>

void rum_seal_hash(const uint8_t *data, size_t bytes, const uint8_t *more, size_t more_bytes, uint8_t sum[32])
{
    crypto_hash_sha256_state state;
    crypto_hash_sha256_init(&state);
    crypto_hash_sha256_update(&state, data, bytes);
    crypto_hash_sha256_update(&state, more, more_bytes);
    crypto_hash_sha256_final(&state, sum);
}

void rum_seal_hmac(const uint8_t *key, size_t key_bytes, const uint8_t *data, size_t bytes, const uint8_t *more,
                   size_t more_bytes, uint8_t sum[32])
{
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, key_bytes > 0 ? key : (const uint8_t *)"", key_bytes);
    crypto_auth_hmacsha256_update(&state, data, bytes);
    crypto_auth_hmacsha256_update(&state, more, more_bytes);
    crypto_auth_hmacsha256_final(&state, sum);
}
