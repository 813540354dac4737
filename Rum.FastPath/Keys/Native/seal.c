/*
 * AES-256-GCM with the processor's own instructions, for handshakes and for processors without AVX: eight blocks at a
 * time, and one reduction for as many. Neither a branch nor an address depends on a secret. The hash is computed as
 * POLYVAL (RFC 8452, appendix A), whose bit order is the processor's.
 */
#include "gcm.h"

#include <string.h>

int rum_seal_works(void)
{
    __builtin_cpu_init();
    return __builtin_cpu_supports("aes") && __builtin_cpu_supports("pclmul") && __builtin_cpu_supports("sse4.1");
}

unsigned rum_seal_vector_bits(void)
{
    if (!__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("vaes") || !__builtin_cpu_supports("vpclmulqdq"))
        return __builtin_cpu_supports("avx") ? 128 : 0;
    int avx512 = __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512dq")
        && __builtin_cpu_supports("avx512vl") && __builtin_cpu_supports("avx512bw");
    return avx512 ? 512 : 256;
}

NARROW INLINE __m128i multiply(__m128i a, __m128i b)
{
    struct product p = {0};
    add_product(&p, a, b);
    return reduce(p);
}

NARROW INLINE __m128i encrypt(const struct rum_seal_key *key, __m128i block)
{
    block = _mm_xor_si128(block, key->round[0]);
    UNROLLED for (int i = 1; i < ROUNDS; i++) block = _mm_aesenc_si128(block, key->round[i]);
    return _mm_aesenclast_si128(block, key->round[ROUNDS]);
}

NARROW INLINE __m128i spread(__m128i previous, __m128i word)
{
    previous = _mm_xor_si128(previous, _mm_slli_si128(previous, 4));
    previous = _mm_xor_si128(previous, _mm_slli_si128(previous, 8));
    return _mm_xor_si128(previous, word);
}

/* The instruction takes its constant at compile time. */
#define NEXT_PAIR(i, constant) \
    do { \
        key->round[i] = spread(key->round[(i)-2], \
                               _mm_shuffle_epi32(_mm_aeskeygenassist_si128(key->round[(i)-1], constant), 0xFF)); \
        key->round[(i) + 1] = \
            spread(key->round[(i)-1], _mm_shuffle_epi32(_mm_aeskeygenassist_si128(key->round[i], 0), 0xAA)); \
    } while (0)

NARROW void rum_seal_prepare(struct rum_seal_key *key, const uint8_t secret[32])
{
    memset(key, 0, sizeof *key);
    key->round[0] = load(secret);
    key->round[1] = load(secret + 16);
    NEXT_PAIR(2, 0x01);
    NEXT_PAIR(4, 0x02);
    NEXT_PAIR(6, 0x04);
    NEXT_PAIR(8, 0x08);
    NEXT_PAIR(10, 0x10);
    NEXT_PAIR(12, 0x20);
    key->round[14] = spread(key->round[12], _mm_shuffle_epi32(_mm_aeskeygenassist_si128(key->round[13], 0x40), 0xFF));
    /* Times x, as the appendix says. */
    uint64_t half[2];
    _mm_storeu_si128((__m128i *)half, reversed(encrypt(key, _mm_setzero_si128())));
    uint64_t carry = 0 - (half[1] >> 63);
    half[1] = (half[1] << 1 | half[0] >> 63) ^ (carry & 0xC200000000000000ull);
    half[0] = half[0] << 1 ^ (carry & 1);
    __m128i first = load(half), power = first;
    for (int i = RUM_SEAL_POWERS - 1; i >= 0; i--) {
        key->power[i] = power;
        power = multiply(power, first);
    }
}

void rum_seal_use_aegis(struct rum_seal_key *key, unsigned lanes) { key->aegis_lanes = lanes; }

/* Up to sixteen whole blocks. */
NARROW INLINE __m128i hash_blocks(const struct rum_seal_key *key, __m128i sum, const uint8_t *at, size_t blocks)
{
    struct product p = {0};
    const __m128i *power = key->power + (RUM_SEAL_POWERS - blocks);
    add_product(&p, _mm_xor_si128(sum, reversed(load(at))), power[0]);
    UNROLLED for (size_t i = 1; i < blocks; i++) add_product(&p, reversed(load(at + i * BLOCK)), power[i]);
    return reduce(p);
}

NARROW static __m128i hash_all(const struct rum_seal_key *key, __m128i sum, const uint8_t *at, size_t bytes)
{
    for (size_t blocks; (blocks = bytes / BLOCK) > 0; at += blocks * BLOCK, bytes -= blocks * BLOCK) {
        if (blocks > 8) blocks = 8;
        sum = hash_blocks(key, sum, at, blocks);
    }
    if (bytes > 0) {
        uint8_t last[BLOCK] = {0};
        memcpy(last, at, bytes);
        sum = hash_blocks(key, sum, last, 1);
    }
    return sum;
}

/* What is hashed of a frame's header. */
enum { HEADER_BLOCKS = 7, HEADER = HEADER_BLOCKS * BLOCK };

/* The whole hash of a frame without a payload, such as the request for a page, by one reduction. */
NARROW INLINE __m128i hash_header(const struct rum_seal_key *key, const uint8_t *header, __m128i lengths)
{
    struct product p = {0};
    const __m128i *power = key->power + (RUM_SEAL_POWERS - HEADER_BLOCKS - 1);
    add_product(&p, lengths, power[HEADER_BLOCKS]);
    UNROLLED for (int i = 0; i < HEADER_BLOCKS; i++) add_product(&p, reversed(load(header + i * BLOCK)), power[i]);
    return reduce(p);
}

NARROW INLINE __m128i counter(__m128i first, uint32_t number)
{
    return _mm_insert_epi32(first, (int)__builtin_bswap32(number), 3);
}

/* Encrypts or decrypts, and hashes what is encrypted. */
NARROW INLINE __m128i pass(const struct rum_seal_key *key, __m128i first, uint32_t number, __m128i sum,
                           const uint8_t *from, uint8_t *to, size_t bytes, int opens)
{
    for (; bytes >= EIGHT; from += EIGHT, to += EIGHT, bytes -= EIGHT, number += 8) {
        __m128i block[8];
        UNROLLED for (int i = 0; i < 8; i++) block[i] =
            _mm_xor_si128(counter(first, number + (uint32_t)i), key->round[0]);
        if (opens) sum = hash_blocks(key, sum, from, 8);
        UNROLLED for (int k = 1; k < ROUNDS; k++)
            UNROLLED for (int i = 0; i < 8; i++) block[i] = _mm_aesenc_si128(block[i], key->round[k]);
        UNROLLED for (int i = 0; i < 8; i++)
            _mm_storeu_si128((__m128i *)(to + i * BLOCK),
                             _mm_xor_si128(_mm_aesenclast_si128(block[i], key->round[ROUNDS]), load(from + i * BLOCK)));
        if (!opens) sum = hash_blocks(key, sum, to, 8);
    }
    while (bytes > 0) {
        uint8_t in[BLOCK] = {0}, out[BLOCK], stream[BLOCK];
        size_t part = bytes < BLOCK ? bytes : BLOCK;
        memcpy(in, from, part);
        _mm_storeu_si128((__m128i *)stream, encrypt(key, counter(first, number++)));
        for (size_t i = 0; i < BLOCK; i++) out[i] = i < part ? in[i] ^ stream[i] : 0;
        memcpy(to, out, part);
        sum = hash_blocks(key, sum, opens ? in : out, 1);
        from += part;
        to += part;
        bytes -= part;
    }
    return sum;
}

NARROW INLINE __m128i nonce_block(const uint8_t nonce[12])
{
    /* Read as callers write it: a load across two fresh stores waits for both to reach the cache. */
    uint32_t fixed;
    uint64_t number;
    memcpy(&fixed, nonce, sizeof fixed);
    memcpy(&number, nonce + sizeof fixed, sizeof number);
    return _mm_slli_si128(_mm_cvtsi64_si128((long long)number), sizeof fixed) | _mm_cvtsi32_si128((int)fixed);
}

NARROW INLINE __m128i run(const struct rum_seal_key *key, const uint8_t nonce[12], const void *beside,
                          size_t beside_bytes, const uint8_t *from, uint8_t *to, size_t bytes, int opens)
{
    if (key->aegis_lanes != 0) {
        aegis_pass *aegis = key->aegis_lanes == 4 ? aegis_x4_run : key->aegis_lanes == 2 ? aegis_x2_run : aegis_run;
        return aegis(key->round, nonce_block(nonce), beside, beside_bytes, from, to, bytes, opens);
    }
    __m128i first = nonce_block(nonce), mask = encrypt(key, counter(first, 1));
    __m128i lengths = _mm_set_epi64x((long long)beside_bytes * 8, (long long)bytes * 8);
    if (bytes == 0 && beside_bytes == HEADER) return _mm_xor_si128(reversed(hash_header(key, beside, lengths)), mask);
    __m128i sum = hash_all(key, _mm_setzero_si128(), beside, beside_bytes);
    sum = pass(key, first, 2, sum, from, to, bytes, opens);
    sum = multiply(_mm_xor_si128(sum, lengths), key->power[RUM_SEAL_POWERS - 1]);
    return _mm_xor_si128(reversed(sum), mask);
}

NARROW void rum_seal(const struct rum_seal_key *key, const uint8_t nonce[12], const void *beside,
                     size_t beside_bytes, const void *from, void *to, size_t bytes,
                     uint8_t tag[16])
{
    _mm_storeu_si128((__m128i *)tag, run(key, nonce, beside, beside_bytes, from, to, bytes, 0));
}

NARROW int rum_seal_open(const struct rum_seal_key *key, const uint8_t nonce[12], const void *beside,
                         size_t beside_bytes, const void *from, void *to, size_t bytes,
                         const uint8_t tag[16])
{
    __m128i wrong = _mm_xor_si128(run(key, nonce, beside, beside_bytes, from, to, bytes, 1), load(tag));
    if (_mm_testz_si128(wrong, wrong)) return 1;
    /* Text that is not verified would reveal the state of AEGIS. */
    if (bytes > 0) memset(to, 0, bytes);
    return 0;
}
