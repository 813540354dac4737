/*
 * AEGIS-256 (RFC 10032) with a tag of 128 bits. It needs 6 AES rounds for a block, where AES-256-GCM needs 14 and a
 * hash, so it is the faster one on processors without VAES. Neither a branch nor an address depends on a secret.
 */
#include "gcm.h"

#include <string.h>

enum { WORDS = 6, INIT_TURNS = 4, FINAL_UPDATES = 7 };

NARROW INLINE void update(__m128i state[WORDS], __m128i block)
{
    __m128i first = _mm_aesenc_si128(state[WORDS - 1], state[0] ^ block);
    UNROLLED for (int i = WORDS - 1; i > 0; i--) state[i] = _mm_aesenc_si128(state[i - 1], state[i]);
    state[0] = first;
}

NARROW INLINE __m128i keystream(const __m128i state[WORDS])
{
    return (state[2] & state[3]) ^ state[4] ^ state[5] ^ state[1];
}

NARROW INLINE __m128i load_padded(const void *from, size_t bytes)
{
    __m128i block = _mm_setzero_si128();
    memcpy(&block, from, bytes);
    return block;
}

/* The last 20 bytes of the nonce are zeros. */
NARROW INLINE void start(__m128i state[WORDS], const __m128i key[2], __m128i nonce)
{
    const __m128i fibonacci[] = {{0x0d08050302010100, 0x6279e99059372215},
                                 {(long long)0xf12fc26d55183ddb, (long long)0xdd28b57342311120}};
    const __m128i keys[] = {key[0], key[1], key[0] ^ nonce, key[1]};
    UNROLLED for (int i = 0; i < 2; i++) {
        state[i] = keys[2 + i];
        state[3 - i] = fibonacci[i];
        state[4 + i] = key[i] ^ fibonacci[i];
    }
    for (int turn = 0; turn < INIT_TURNS; turn++)
        UNROLLED for (int i = 0; i < 4; i++) update(state, keys[i]);
}

NARROW INLINE void convert(__m128i state[WORDS], const uint8_t *from, uint8_t *to, int opens)
{
    __m128i in = load(from), out = in ^ keystream(state);
    _mm_storeu_si128((__m128i *)to, out);
    update(state, opens ? out : in);
}

NARROW INLINE __m128i run(const __m128i key[2], __m128i nonce, const uint8_t *beside, size_t beside_bytes,
                          const uint8_t *from, uint8_t *to, size_t bytes, int opens)
{
    __m128i state[WORDS], tag = _mm_setzero_si128();
    size_t at = 0;
    start(state, key, nonce);
    for (; beside_bytes - at >= BLOCK; at += BLOCK) update(state, load(beside + at));
    if (at < beside_bytes) update(state, load_padded(beside + at, beside_bytes - at));
    for (at = 0; bytes - at >= LINE; at += LINE) {
        __builtin_prefetch(from + at + AHEAD);
        UNROLLED for (size_t i = 0; i < LINE; i += BLOCK) convert(state, from + at + i, to + at + i, opens);
    }
    for (; bytes - at >= BLOCK; at += BLOCK) convert(state, from + at, to + at, opens);
    if (at < bytes) {
        __m128i in = load_padded(from + at, bytes - at), out = in ^ keystream(state);
        memcpy(to + at, &out, bytes - at);
        update(state, opens ? load_padded(&out, bytes - at) : in);
    }
    __m128i lengths = state[3] ^ _mm_set_epi64x((long long)bytes * 8, (long long)beside_bytes * 8);
    for (int i = 0; i < FINAL_UPDATES; i++) update(state, lengths);
    UNROLLED for (int i = 0; i < WORDS; i++) tag ^= state[i];
    return tag;
}

__attribute__((target("avx,aes,pclmul"))) __m128i aegis_run(const __m128i key[2], __m128i nonce, const void *beside,
                                                            size_t beside_bytes, const void *from, void *to,
                                                            size_t bytes, int opens)
{
    return opens ? run(key, nonce, beside, beside_bytes, from, to, bytes, 1)
                 : run(key, nonce, beside, beside_bytes, from, to, bytes, 0);
}
