/* The bulk of AES-256-GCM in groups of eight vectors. gcm128.c and gcm256.c define the vector, and include this. */

enum { VECTOR = sizeof(vector), BLOCKS = VECTOR / BLOCK, VECTORS = 8, GROUP = VECTORS * VECTOR };

/* Karatsuba's three products, summed over a group: multiplications are what these processors are short of. */
struct products {
    vector low, cross, high;
};

TARGET INLINE vector load_vector(const void *from) { return *(const unaligned *)from; }

TARGET INLINE void store_vector(void *to, vector value) { *(unaligned *)to = value; }

TARGET INLINE vector power_of(const struct rum_seal_key *key, size_t i)
{
    return load_vector(key->power + RUM_SEAL_POWERS - (VECTORS - i) * BLOCKS);
}

TARGET INLINE vector reversed_each(vector blocks)
{
    return EACH(shuffle_epi8)(blocks, repeated(_mm_set_epi64x(0x0001020304050607, 0x08090A0B0C0D0E0F)));
}

TARGET INLINE vector sum_of_halves(vector blocks) { return blocks ^ EACH(shuffle_epi32)(blocks, 0x4E); }

/* Counter blocks, reversed so that they can be counted up. */
TARGET INLINE vector counters_from(__m128i first, uint32_t number)
{
    return EACH(add_epi32)(repeated(_mm_insert_epi32(reversed(first), (int)number, 0)), BLOCK_NUMBERS);
}

/* Adds vector `i` of a group of ciphertext; the first one takes in the sum of all before the group. */
TARGET INLINE void add_vector(struct products *p, const struct rum_seal_key *key, const vector *halves, vector text,
                              size_t i, __m128i sum)
{
    vector data = reversed_each(text), power = power_of(key, i);
    if (i == 0) data ^= widened(sum);
    p->low ^= CLMUL(data, power, 0x00);
    p->high ^= CLMUL(data, power, 0x11);
    p->cross ^= CLMUL(sum_of_halves(data), halves[i], 0x00);
    /* Else the compiler puts off the sums, and runs out of registers. */
    __asm__ volatile("" : "+x"(p->low), "+x"(p->high), "+x"(p->cross));
}

TARGET INLINE __m128i reduce_all(struct products p)
{
    return reduce((struct product) {folded(p.low), folded(p.cross ^ p.low ^ p.high), folded(p.high)});
}

/* Encrypts a group and, between its rounds, hashes a group of ciphertext, which therefore waits for none of them. */
TARGET INLINE __m128i group(const struct rum_seal_key *key, const vector *halves, vector *counters, __m128i sum,
                            const uint8_t *from, uint8_t *to, const uint8_t *ciphertext, int hashes)
{
    vector block[VECTORS];
    struct products p = {0};
    vector round = repeated(key->round[0]);
    UNROLLED for (size_t i = 0; i < VECTORS; i++) {
        block[i] = reversed_each(*counters) ^ round;
        *counters = EACH(add_epi32)(*counters, repeated(_mm_cvtsi32_si128(BLOCKS)));
    }
    UNROLLED for (size_t k = 1; k < ROUNDS; k++) {
        round = repeated(key->round[k]);
        UNROLLED for (size_t i = 0; i < VECTORS; i++) {
            block[i] = AES_ROUND(block[i], round);
            __asm__ volatile("" : "+x"(block[i]));
        }
        if (hashes && k <= VECTORS) add_vector(&p, key, halves, load_vector(ciphertext + (k - 1) * VECTOR), k - 1, sum);
        if (hashes && k == VECTORS + 1) sum = reduce_all(p);
    }
    round = repeated(key->round[ROUNDS]);
    UNROLLED for (size_t i = 0; i < VECTORS; i++)
        store_vector(to + i * VECTOR, AES_LAST(block[i], round ^ load_vector(from + i * VECTOR)));
    return sum;
}

TARGET INLINE size_t pass(const struct rum_seal_key *key, __m128i first, uint32_t number, __m128i *total,
                          const uint8_t *from, uint8_t *to, size_t bytes, int opens)
{
    vector halves[VECTORS];
    for (size_t i = 0; i < VECTORS; i++) halves[i] = sum_of_halves(power_of(key, i));
    vector counters = counters_from(first, number);
    __m128i sum = *total;
    size_t done = 0;
    /* Sealing hashes one group behind. */
    if (!opens) {
        group(key, halves, &counters, sum, from, to, NULL, 0);
        done = GROUP;
    }
    for (; bytes - done >= GROUP; done += GROUP) {
        /* A silo's page is in no cache, and the next one often follows it. */
        UNROLLED for (size_t line = 0; line < GROUP; line += LINE) __builtin_prefetch(from + done + AHEAD + line);
        sum = group(key, halves, &counters, sum, from + done, to + done, opens ? from + done : to + done - GROUP, 1);
    }
    if (!opens) {
        struct products p = {0};
        UNROLLED for (size_t i = 0; i < VECTORS; i++)
            add_vector(&p, key, halves, load_vector(to + done - GROUP + i * VECTOR), i, sum);
        sum = reduce_all(p);
    }
    *total = sum;
    return done;
}

TARGET size_t NAMED(gcm_seal)(const struct rum_seal_key *key, __m128i first, uint32_t number, __m128i *sum,
                              const uint8_t *from, uint8_t *to, size_t bytes)
{
    return pass(key, first, number, sum, from, to, bytes, 0);
}

TARGET size_t NAMED(gcm_open)(const struct rum_seal_key *key, __m128i first, uint32_t number, __m128i *sum,
                              const uint8_t *from, uint8_t *to, size_t bytes)
{
    return pass(key, first, number, sum, from, to, bytes, 1);
}

TARGET void NAMED(gcm_keystream)(const struct rum_seal_key *key, __m128i first, uint32_t number, uint8_t *to,
                                 size_t bytes)
{
    static const uint8_t zeros[GROUP];
    vector counters = counters_from(first, number);
    for (size_t done = 0; done < bytes; done += GROUP)
        group(key, NULL, &counters, _mm_setzero_si128(), zeros, to + done, NULL, 0);
}

TARGET INLINE __m128i apply(const struct rum_seal_key *key, const uint8_t *keystream, __m128i sum, const uint8_t *from,
                            uint8_t *to, size_t bytes, int opens)
{
    vector halves[VECTORS];
    for (size_t i = 0; i < VECTORS; i++) halves[i] = sum_of_halves(power_of(key, i));
    for (size_t done = 0; done < bytes; done += GROUP) {
        struct products p = {0};
        if (done % SIXTEEN == 0) prefetch_text(from, done, bytes);
        /* The first vector waits for the sum before, so it comes last. */
        UNROLLED for (size_t n = 1; n <= VECTORS; n++) {
            size_t at = done + n % VECTORS * VECTOR;
            vector in = load_vector(from + at), out = in ^ load_vector(keystream + at);
            store_vector(to + at, out);
            add_vector(&p, key, halves, opens ? in : out, n % VECTORS, sum);
        }
        sum = reduce_all(p);
    }
    return sum;
}

TARGET __m128i NAMED(gcm_apply)(const struct rum_seal_key *key, const uint8_t *keystream, __m128i sum,
                                const uint8_t *from, uint8_t *to, size_t bytes, int opens)
{
    return opens ? apply(key, keystream, sum, from, to, bytes, 1) : apply(key, keystream, sum, from, to, bytes, 0);
}
