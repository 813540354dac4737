/* Vectors of one block, with AVX. */
#ifndef RUM_NATIVE_VECTOR128_H
#define RUM_NATIVE_VECTOR128_H

#include "gcm.h"

#define TARGET __attribute__((target("avx,aes,pclmul,sse4.1")))
#define AES_ROUND _mm_aesenc_si128

typedef __m128i vector;
typedef __m128i_u unaligned;

TARGET INLINE vector repeated(__m128i block) { return block; }

TARGET INLINE vector widened(__m128i block) { return block; }

TARGET INLINE __m128i folded(vector all) { return all; }

#endif
