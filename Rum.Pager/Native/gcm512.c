/* The bulk of AES-256-GCM with AVX-512. */
#include "gcm.h"

#define WIDE __attribute__((target("avx512f,avx512dq,avx512vl,avx512bw,vaes,vpclmulqdq,aes,pclmul,sse4.1")))

WIDE INLINE __m128i folded(__m512i wide)
{
    __m256i half = _mm256_xor_si256(_mm512_castsi512_si256(wide), _mm512_extracti64x4_epi64(wide, 1));
    return _mm_xor_si128(_mm256_castsi256_si128(half), _mm256_extracti128_si256(half, 1));
}

/* The hash of sixteen blocks, as far as it has come. */
struct wide_product {
    __m512i low, middle, high;
};

/* Four of them, in the processor's order, which begin at the block `at`. */
WIDE INLINE void add_four(struct wide_product *p, const struct rum_seal_key *key, __m512i data, int at)
{
    __m512i power = _mm512_loadu_si512(key->power + at);
    p->low = _mm512_xor_si512(p->low, _mm512_clmulepi64_epi128(data, power, 0x00));
    p->high = _mm512_xor_si512(p->high, _mm512_clmulepi64_epi128(data, power, 0x11));
    p->middle = _mm512_ternarylogic_epi64(p->middle, _mm512_clmulepi64_epi128(data, power, 0x01), _mm512_clmulepi64_epi128(data, power, 0x10), 0x96);
}

WIDE INLINE __m128i reduce_wide(struct wide_product wide)
{
    struct product p = {folded(wide.low), folded(wide.middle), folded(wide.high)};
    const __m128i polynomial = _mm_set_epi64x(0, (long long)0xC200000000000000ull);
    __m128i a = _mm_xor_si128(p.low, _mm_slli_si128(p.middle, 8)), b = _mm_xor_si128(p.high, _mm_srli_si128(p.middle, 8));
    a = _mm_xor_si128(_mm_shuffle_epi32(a, 0x4E), _mm_clmulepi64_si128(a, polynomial, 0x00));
    a = _mm_xor_si128(_mm_shuffle_epi32(a, 0x4E), _mm_clmulepi64_si128(a, polynomial, 0x00));
    return _mm_xor_si128(a, b);
}

/*
 * As many times sixteen blocks as there are; returns how many bytes that was. What is hashed beside the rounds of sixteen blocks doesn't wait for them: when it encrypts those are the sixteen
 * before, which are still at hand.
 */
WIDE INLINE size_t pass_wide(const struct rum_seal_key *key, __m128i first, uint32_t number, __m128i *sum, const uint8_t *from, uint8_t *to, size_t bytes, int opens)
{
    const __m512i order = _mm512_broadcast_i32x4(_mm_set_epi8(12, 13, 14, 15, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1, 0));
    const __m512i turned = _mm512_broadcast_i32x4(_mm_set_epi8(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15));
    /* Counters as numbers of this processor, turned round when they are used. */
    __m512i count = _mm512_add_epi32(
        _mm512_shuffle_epi8(_mm512_broadcast_i32x4(_mm_insert_epi32(first, (int)__builtin_bswap32(number), 3)), order), _mm512_setr_epi32(0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 2, 0, 0, 0, 3));
    const __m512i four = _mm512_setr_epi32(0, 0, 0, 4, 0, 0, 0, 4, 0, 0, 0, 4, 0, 0, 0, 4), nothing = _mm512_setzero_si512();
    __m512i round[ROUNDS + 1], data[4];
    for (int k = 0; k <= ROUNDS; k++) round[k] = _mm512_broadcast_i32x4(key->round[k]);
    size_t done = 0;
    for (; bytes - done >= SIXTEEN; done += SIXTEEN) {
        __m512i block[4], text[4];
        struct wide_product p = {nothing, nothing, nothing};
        int hashes = opens || done > 0;
        for (int i = 0; i < 4; i++) {
            block[i] = _mm512_xor_si512(_mm512_shuffle_epi8(count, order), round[0]);
            count = _mm512_add_epi32(count, four);
            text[i] = _mm512_loadu_si512(from + done + i * 64);
            if (opens) data[i] = text[i];
        }
        for (int k = 1; k < ROUNDS; k++) {
            for (int i = 0; i < 4; i++) block[i] = _mm512_aesenc_epi128(block[i], round[k]);
            /* The first four wait for the sum before, so they come last. */
            if (hashes && k % 3 == 0 && k < 12) add_four(&p, key, _mm512_shuffle_epi8(data[k / 3], turned), k / 3 * 4);
        }
        if (hashes) {
            add_four(&p, key, _mm512_xor_si512(_mm512_shuffle_epi8(data[0], turned), _mm512_zextsi128_si512(*sum)), 0);
            *sum = reduce_wide(p);
        }
        for (int i = 0; i < 4; i++) {
            text[i] = _mm512_xor_si512(_mm512_aesenclast_epi128(block[i], round[ROUNDS]), text[i]);
            _mm512_storeu_si512(to + done + i * 64, text[i]);
            if (!opens) data[i] = text[i];
        }
    }
    if (!opens) {
        struct wide_product p = {nothing, nothing, nothing};
        for (int i = 0; i < 4; i++) add_four(&p, key, i > 0 ? _mm512_shuffle_epi8(data[i], turned) : _mm512_xor_si512(_mm512_shuffle_epi8(data[0], turned), _mm512_zextsi128_si512(*sum)), i * 4);
        *sum = reduce_wide(p);
    }
    return done;
}

WIDE size_t gcm_seal_512(const struct rum_seal_key *key, __m128i first, uint32_t number, __m128i *sum, const uint8_t *from, uint8_t *to, size_t bytes)
{
    return pass_wide(key, first, number, sum, from, to, bytes, 0);
}

WIDE size_t gcm_open_512(const struct rum_seal_key *key, __m128i first, uint32_t number, __m128i *sum, const uint8_t *from, uint8_t *to, size_t bytes)
{
    return pass_wide(key, first, number, sum, from, to, bytes, 1);
}
