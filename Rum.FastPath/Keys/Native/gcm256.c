/* The bulk of AES-256-GCM with 256-bit VAES and VPCLMULQDQ, for processors without AVX-512 (Zen 3, Alder Lake). */
#include "gcm.h"

#define TARGET __attribute__((target("avx2,vaes,vpclmulqdq,aes,pclmul,sse4.1")))
#define NAMED(name) name##_256
#define EACH(operation) _mm256_##operation
#define CLMUL _mm256_clmulepi64_epi128
#define AES_ROUND _mm256_aesenc_epi128
#define AES_LAST _mm256_aesenclast_epi128
#define BLOCK_NUMBERS _mm256_setr_epi32(0, 0, 0, 0, 1, 0, 0, 0)

typedef __m256i vector;
typedef __m256i_u unaligned;

TARGET INLINE vector repeated(__m128i block) { return _mm256_broadcastsi128_si256(block); }

TARGET INLINE vector widened(__m128i block) { return _mm256_zextsi128_si256(block); }

TARGET INLINE __m128i folded(vector all) { return _mm256_castsi256_si128(all) ^ _mm256_extracti128_si256(all, 1); }

#include "gcm_groups.h"
