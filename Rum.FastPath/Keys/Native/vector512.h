/* Vectors of four blocks, with AVX-512. */
#ifndef RUM_NATIVE_VECTOR512_H
#define RUM_NATIVE_VECTOR512_H

#include "gcm.h"

#define TARGET __attribute__((target("avx512f,avx512dq,avx512vl,avx512bw,vaes,vpclmulqdq,aes,pclmul,sse4.1")))
#define AES_ROUND _mm512_aesenc_epi128

typedef __m512i vector;
typedef __m512i_u unaligned;

TARGET INLINE vector repeated(__m128i block) { return _mm512_broadcast_i32x4(block); }

TARGET INLINE vector widened(__m128i block) { return _mm512_zextsi128_si512(block); }

TARGET INLINE __m128i folded(vector all)
{
    __m256i two = _mm512_castsi512_si256(all) ^ _mm512_extracti64x4_epi64(all, 1);
    return _mm256_castsi256_si128(two) ^ _mm256_extracti128_si256(two, 1);
}

#endif
