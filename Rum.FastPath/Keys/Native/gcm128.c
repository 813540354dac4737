/* The bulk of AES-256-GCM with AVX, for processors without VAES (Skylake, Zen 2). */
#include "gcm.h"

#define TARGET __attribute__((target("avx,aes,pclmul,sse4.1")))
#define NAMED(name) name##_128
#define EACH(operation) _mm_##operation
#define CLMUL _mm_clmulepi64_si128
#define AES_ROUND _mm_aesenc_si128
#define AES_LAST _mm_aesenclast_si128
#define BLOCK_NUMBERS _mm_setzero_si128()

typedef __m128i vector;
typedef __m128i_u unaligned;

TARGET INLINE vector repeated(__m128i block) { return block; }

TARGET INLINE vector widened(__m128i block) { return block; }

TARGET INLINE __m128i folded(vector all) { return all; }

#include "gcm_groups.h"
