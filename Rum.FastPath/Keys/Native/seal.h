/*
 * What frames are sealed by where a cluster has keys: AES-256-GCM (NIST SP 800-38D) and X25519 (RFC 7748). In
 * librum.so, and in librum_seal.so for who runs without it.
 */
#ifndef RUM_NATIVE_SEAL_H
#define RUM_NATIVE_SEAL_H

#include <stddef.h>
#include <stdint.h>

/* So many bytes, at a multiple of 16. */
enum { RUM_SEAL_KEY_BYTES = 512, RUM_SEAL_POWERS = 16 };

struct rum_seal_key;

/* Whether this processor can: AES, PCLMULQDQ and SSE 4.1, which all of the last ten years have. */
int rum_seal_works(void);

void rum_seal_prepare(struct rum_seal_key *key, const uint8_t secret[32]);

/* The width of this processor's AES instructions; 0 without AVX. */
unsigned rum_seal_vector_bits(void);

/*
 * Makes a prepared key that is still unused one for AEGIS-256 with 1, 2 or 4 lanes, or for AES-256-GCM with 0. Each
 * lane needs 128 vector bits.
 */
void rum_seal_use_aegis(struct rum_seal_key *key, unsigned lanes);

/* `to` may be `from`. A nonce must never come twice with one key. */
void rum_seal(const struct rum_seal_key *key, const uint8_t nonce[12], const void *beside,
              size_t beside_bytes, const void *from, void *to, size_t bytes,
              uint8_t tag[16]);

/* 1: the tag is right. 0: it isn't, and `to` is filled with zeros. */
int rum_seal_open(const struct rum_seal_key *key, const uint8_t nonce[12], const void *beside,
                  size_t beside_bytes, const void *from, void *to, size_t bytes,
                  const uint8_t tag[16]);

/* point NULL: the base point. 0: the result is all zeros, which says that the other side's point was none to use. */
int rum_seal_agree(uint8_t shared[32], const uint8_t secret[32], const uint8_t point[32]);

/* SHA-256 and HMAC-SHA-256 of `data` followed by `more`. */
void rum_seal_hash(const uint8_t *data, size_t bytes, const uint8_t *more, size_t more_bytes, uint8_t sum[32]);
void rum_seal_hmac(const uint8_t *key, size_t key_bytes, const uint8_t *data, size_t bytes, const uint8_t *more,
                   size_t more_bytes, uint8_t sum[32]);

#endif
