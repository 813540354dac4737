/* The bulk of AES-256-GCM with AVX-512. */
#include "vector512.h"

enum { VECTOR = 4 * BLOCK, VECTORS = SIXTEEN / VECTOR, XOR_OF_THREE = 0x96 };

/* The hash's key to the power by which each block of a group is multiplied. */
struct powers {
    __m512i whole[VECTORS], halves[VECTORS];
};

TARGET INLINE __m512i reversed_four(__m512i blocks)
{
    return _mm512_shuffle_epi8(blocks, repeated(_mm_set_epi64x(0x0001020304050607, 0x08090A0B0C0D0E0F)));
}

TARGET INLINE __m512i sum_of_halves(__m512i blocks) { return blocks ^ _mm512_shuffle_epi32(blocks, 0x4E); }

/*
 * Each of the four lanes has a sum of its own, so that nothing crosses lanes between groups: until the last group all
 * take the power of the first lane, and that group gives each lane what it still lacks.
 */
TARGET INLINE struct powers powers_of(const struct rum_seal_key *key, int last)
{
    struct powers h;
    UNROLLED for (int i = 0; i < VECTORS; i++) {
        h.whole[i] = last ? _mm512_loadu_si512(key->power + 4 * i) : repeated(key->power[4 * i]);
        h.halves[i] = sum_of_halves(h.whole[i]);
    }
    return h;
}

/* Four counter blocks, reversed so that they can be counted up. */
TARGET INLINE __m512i counters_from(__m128i first, uint32_t number)
{
    return _mm512_add_epi32(repeated(_mm_insert_epi32(reversed(first), (int)number, 0)),
                            _mm512_setr_epi64(0, 0, 1, 0, 2, 0, 3, 0));
}

/* Half of what reduce() does, in each lane: divides `lower` by x^64 and adds it to `upper`. */
TARGET INLINE __m512i carried(__m512i lower, __m512i upper)
{
    const __m512i polynomial = _mm512_set1_epi64((long long)0xC200000000000000ull);
    return _mm512_ternarylogic_epi64(upper, _mm512_shuffle_epi32(lower, 0x4E),
                                     _mm512_clmulepi64_epi128(lower, polynomial, 0x00), XOR_OF_THREE);
}

/* By Karatsuba's three products. The first vector waits for the sums before, so it comes last. */
TARGET INLINE __m512i hash_group(const struct powers *h, const __m512i *ciphertext, __m512i sums)
{
    __m512i low = {0}, cross = {0}, high = {0};
    UNROLLED for (int i = VECTORS - 1; i >= 0; i--) {
        __m512i data = reversed_four(ciphertext[i]);
        if (i == 0) data ^= sums;
        low ^= _mm512_clmulepi64_epi128(data, h->whole[i], 0x00);
        high ^= _mm512_clmulepi64_epi128(data, h->whole[i], 0x11);
        cross ^= _mm512_clmulepi64_epi128(sum_of_halves(data), h->halves[i], 0x00);
    }
    return carried(carried(low, _mm512_ternarylogic_epi64(cross, low, high, XOR_OF_THREE)), high);
}

TARGET INLINE __m128i hash_last_group(const struct rum_seal_key *key, const __m512i *ciphertext, __m512i sums)
{
    const struct powers h = powers_of(key, 1);
    return folded(hash_group(&h, ciphertext, sums));
}

/* The keystream of the next group. */
TARGET INLINE void encrypt_group(const struct rum_seal_key *key, __m512i *counters, __m512i *block)
{
    UNROLLED for (int i = 0; i < VECTORS; i++) {
        block[i] = reversed_four(*counters) ^ repeated(key->round[0]);
        *counters = _mm512_add_epi32(*counters, _mm512_setr_epi64(4, 0, 4, 0, 4, 0, 4, 0));
    }
    UNROLLED for (int k = 1; k < ROUNDS; k++)
        UNROLLED for (int i = 0; i < VECTORS; i++)
            block[i] = _mm512_aesenc_epi128(block[i], repeated(key->round[k]));
    UNROLLED for (int i = 0; i < VECTORS; i++)
        block[i] = _mm512_aesenclast_epi128(block[i], repeated(key->round[ROUNDS]));
}

/* Adds a group's keystream to its text, and leaves the ciphertext in its place. */
TARGET INLINE void apply_group(__m512i *block, const uint8_t *from, uint8_t *to, int opens)
{
    UNROLLED for (int i = 0; i < VECTORS; i++) {
        __m512i in = _mm512_loadu_si512(from + i * VECTOR), out = in ^ block[i];
        _mm512_storeu_si512(to + i * VECTOR, out);
        block[i] = opens ? in : out;
    }
}

/* The hash is one group behind, so that it waits for none of the rounds beside it. */
TARGET INLINE size_t pass(const struct rum_seal_key *key, __m128i first, uint32_t number, __m128i *total,
                        const uint8_t *from, uint8_t *to, size_t bytes, int opens)
{
    const struct powers h = powers_of(key, 0);
    __m512i counters = counters_from(first, number), behind[VECTORS], block[VECTORS];
    __m512i sums = widened(*total);
    encrypt_group(key, &counters, behind);
    apply_group(behind, from, to, opens);
    size_t done = SIXTEEN;
    for (; bytes - done >= SIXTEEN; done += SIXTEEN) {
        encrypt_group(key, &counters, block);
        sums = hash_group(&h, behind, sums);
        apply_group(block, from + done, to + done, opens);
        UNROLLED for (int i = 0; i < VECTORS; i++) behind[i] = block[i];
    }
    *total = hash_last_group(key, behind, sums);
    return done;
}

TARGET size_t gcm_seal_512(const struct rum_seal_key *key, __m128i first, uint32_t number, __m128i *sum,
                         const uint8_t *from, uint8_t *to, size_t bytes)
{
    return pass(key, first, number, sum, from, to, bytes, 0);
}

TARGET size_t gcm_open_512(const struct rum_seal_key *key, __m128i first, uint32_t number, __m128i *sum,
                         const uint8_t *from, uint8_t *to, size_t bytes)
{
    return pass(key, first, number, sum, from, to, bytes, 1);
}

TARGET void gcm_keystream_512(const struct rum_seal_key *key, __m128i first, uint32_t number, uint8_t *to, size_t bytes)
{
    __m512i counters = counters_from(first, number), block[VECTORS];
    for (size_t done = 0; done < bytes; done += SIXTEEN) {
        encrypt_group(key, &counters, block);
        UNROLLED for (int i = 0; i < VECTORS; i++) _mm512_storeu_si512(to + done + i * VECTOR, block[i]);
    }
}

TARGET INLINE __m128i apply(const struct rum_seal_key *key, const uint8_t *keystream, __m128i sum, const uint8_t *from,
                          uint8_t *to, size_t bytes, int opens)
{
    const struct powers h = powers_of(key, 0);
    __m512i sums = widened(sum), block[VECTORS];
    for (size_t done = 0; done < bytes; done += SIXTEEN) {
        prefetch_text(from, done, bytes);
        UNROLLED for (int i = 0; i < VECTORS; i++) block[i] = _mm512_loadu_si512(keystream + done + i * VECTOR);
        apply_group(block, from + done, to + done, opens);
        if (done + SIXTEEN == bytes) return hash_last_group(key, block, sums);
        sums = hash_group(&h, block, sums);
    }
    return sum;
}

TARGET __m128i gcm_apply_512(const struct rum_seal_key *key, const uint8_t *keystream, __m128i sum, const uint8_t *from,
                           uint8_t *to, size_t bytes, int opens)
{
    return opens ? apply(key, keystream, sum, from, to, bytes, 1) : apply(key, keystream, sum, from, to, bytes, 0);
}
