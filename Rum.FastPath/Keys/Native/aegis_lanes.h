/*
 * AEGIS-256, AEGIS-256X2 and AEGIS-256X4 (RFC 10032) with a tag of 128 bits. The file of each defines a vector with a
 * block for each lane, and includes this. Neither a branch nor an address depends on a secret.
 */
#include <string.h>

enum { VECTOR = sizeof(vector), WORDS = 6, INIT_TURNS = 4, FINAL_UPDATES = 7 };

TARGET INLINE void update(vector state[WORDS], vector blocks)
{
    vector first = AES_ROUND(state[WORDS - 1], state[0] ^ blocks);
    UNROLLED for (int i = WORDS - 1; i > 0; i--) state[i] = AES_ROUND(state[i - 1], state[i]);
    state[0] = first;
}

TARGET INLINE vector keystream(const vector state[WORDS])
{
    return (state[2] & state[3]) ^ state[4] ^ state[5] ^ state[1];
}

TARGET INLINE vector load_padded(const void *from, size_t bytes)
{
    vector blocks = {0};
    memcpy(&blocks, from, bytes);
    return blocks;
}

/* The last 20 bytes of the nonce are zeros. */
TARGET INLINE void start(vector state[WORDS], const __m128i key[2], __m128i nonce)
{
    const __m128i fibonacci[] = {{0x0d08050302010100, 0x6279e99059372215},
                                 {(long long)0xf12fc26d55183ddb, (long long)0xdd28b57342311120}};
    const vector keys[] = {repeated(key[0]), repeated(key[1]), repeated(key[0] ^ nonce), repeated(key[1])};
    UNROLLED for (int i = 0; i < 2; i++) {
        state[i] = keys[2 + i];
        state[3 - i] = repeated(fibonacci[i]);
        state[4 + i] = repeated(key[i] ^ fibonacci[i]);
    }
    for (int turn = 0; turn < INIT_TURNS; turn++)
        UNROLLED for (int i = 0; i < 4; i++) {
            state[3] ^= LANE_CONTEXTS;
            state[5] ^= LANE_CONTEXTS;
            update(state, keys[i]);
        }
}

TARGET INLINE void convert(vector state[WORDS], const uint8_t *from, uint8_t *to, int opens)
{
    vector in = *(const unaligned *)from, out = in ^ keystream(state);
    *(unaligned *)to = out;
    update(state, opens ? out : in);
}

TARGET INLINE __m128i run(const __m128i key[2], __m128i nonce, const uint8_t *beside, size_t beside_bytes,
                          const uint8_t *from, uint8_t *to, size_t bytes, int opens)
{
    vector state[WORDS], tags = {0};
    size_t at = 0;
    /* A silo's page is in no cache, and can arrive while the state is set up. */
    prefetch_text(from, 0, bytes);
    start(state, key, nonce);
    for (; beside_bytes - at >= VECTOR; at += VECTOR) update(state, *(const unaligned *)(beside + at));
    /* With two lanes, a frame's header ends with one block, and padding that in memory would stall the load. */
    if (beside_bytes - at == BLOCK) update(state, widened(load(beside + at)));
    else if (at < beside_bytes) update(state, load_padded(beside + at, beside_bytes - at));
    for (at = 0; bytes - at >= LINE; at += LINE) {
        __builtin_prefetch(from + at + AHEAD);
        UNROLLED for (size_t i = 0; i < LINE; i += VECTOR) convert(state, from + at + i, to + at + i, opens);
    }
    for (; bytes - at >= VECTOR; at += VECTOR) convert(state, from + at, to + at, opens);
    if (at < bytes) {
        vector in = load_padded(from + at, bytes - at), out = in ^ keystream(state);
        memcpy(to + at, &out, bytes - at);
        update(state, opens ? load_padded(&out, bytes - at) : in);
    }
    vector lengths = state[3] ^ repeated(_mm_set_epi64x((long long)bytes * 8, (long long)beside_bytes * 8));
    for (int i = 0; i < FINAL_UPDATES; i++) update(state, lengths);
    UNROLLED for (int i = 0; i < WORDS; i++) tags ^= state[i];
    return folded(tags);
}

TARGET __m128i NAME(const __m128i key[2], __m128i nonce, const void *beside, size_t beside_bytes, const void *from,
                    void *to, size_t bytes, int opens)
{
    return opens ? run(key, nonce, beside, beside_bytes, from, to, bytes, 1)
                 : run(key, nonce, beside, beside_bytes, from, to, bytes, 0);
}
