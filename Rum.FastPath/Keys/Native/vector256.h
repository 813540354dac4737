/* Vectors of two blocks, with VAES and VPCLMULQDQ. */
#ifndef RUM_NATIVE_VECTOR256_H
#define RUM_NATIVE_VECTOR256_H

#include "gcm.h"

#define TARGET __attribute__((target("avx2,vaes,vpclmulqdq,aes,pclmul,sse4.1")))
#define AES_ROUND _mm256_aesenc_epi128

typedef __m256i vector;
typedef __m256i_u unaligned;

TARGET INLINE vector repeated(__m128i block) { return _mm256_broadcastsi128_si256(block); }

TARGET INLINE vector widened(__m128i block) { return _mm256_zextsi128_si256(block); }

TARGET INLINE __m128i folded(vector all) { return _mm256_castsi256_si128(all) ^ _mm256_extracti128_si256(all, 1); }

#endif
