/* What AES-256-GCM shares with AEGIS-256. */
#ifndef RUM_NATIVE_GCM_H
#define RUM_NATIVE_GCM_H

#include "seal.h"

#include <immintrin.h>

#define NARROW __attribute__((target("aes,pclmul,sse4.1,ssse3")))
#define INLINE static inline __attribute__((always_inline))
#define UNROLLED _Pragma("GCC unroll 16")

enum { ROUNDS = 14, BLOCK = 16, EIGHT = 8 * BLOCK, SIXTEEN = 16 * BLOCK, LINE = 64, AHEAD = 4 * SIXTEEN };

struct rum_seal_key {
    __m128i round[ROUNDS + 1];
    __m128i power[RUM_SEAL_POWERS]; /* of the hash's key, the highest first */
    uint64_t aegis_lanes; /* 0 for AES-GCM. AEGIS uses only the first two round keys, which are the secret itself */
};

_Static_assert(sizeof(struct rum_seal_key) <= RUM_SEAL_KEY_BYTES, "callers make the room");

/* A product before it is reduced. */
struct product {
    __m128i low, middle, high;
};

NARROW INLINE __m128i reversed(__m128i block)
{
    return _mm_shuffle_epi8(block, _mm_set_epi8(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15));
}

NARROW INLINE __m128i load(const void *from) { return _mm_loadu_si128((const __m128i *)from); }

NARROW INLINE void add_product(struct product *sum, __m128i a, __m128i b)
{
    sum->low = _mm_xor_si128(sum->low, _mm_clmulepi64_si128(a, b, 0x00));
    sum->high = _mm_xor_si128(sum->high, _mm_clmulepi64_si128(a, b, 0x11));
    sum->middle =
        _mm_xor_si128(sum->middle, _mm_xor_si128(_mm_clmulepi64_si128(a, b, 0x01), _mm_clmulepi64_si128(a, b, 0x10)));
}

/* Divides by x^128 modulo x^128 + x^127 + x^126 + x^121 + 1, 64 bits at a time. */
NARROW INLINE __m128i reduce(struct product p)
{
    const __m128i polynomial = _mm_set_epi64x(0, (long long)0xC200000000000000ull);
    __m128i low = _mm_xor_si128(p.low, _mm_slli_si128(p.middle, 8)),
            high = _mm_xor_si128(p.high, _mm_srli_si128(p.middle, 8));
    low = _mm_xor_si128(_mm_shuffle_epi32(low, 0x4E), _mm_clmulepi64_si128(low, polynomial, 0x00));
    low = _mm_xor_si128(_mm_shuffle_epi32(low, 0x4E), _mm_clmulepi64_si128(low, polynomial, 0x00));
    return _mm_xor_si128(low, high);
}

/*
 * Before each group: a page comes out of memory or another core's cache, and the hash fills the processor's queues long
 * before it has asked for enough lines at once.
 */
INLINE void prefetch_text(const uint8_t *from, size_t done, size_t bytes)
{
    size_t end = done + AHEAD + SIXTEEN < bytes ? done + AHEAD + SIXTEEN : bytes;
    for (size_t at = done == 0 ? 0 : done + AHEAD; at < end; at += LINE) __builtin_prefetch(from + at + LINE - 1);
}

/* Encrypts or decrypts, and returns the tag. */
typedef __m128i aegis_pass(const __m128i key[2], __m128i nonce, const void *beside, size_t beside_bytes,
                           const void *from, void *to, size_t bytes, int opens);

#pragma GCC visibility push(hidden)

aegis_pass aegis_run, aegis_x2_run, aegis_x4_run;

#pragma GCC visibility pop

#endif
