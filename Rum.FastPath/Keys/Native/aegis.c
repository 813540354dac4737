/*
 * AEGIS-256. It needs 6 AES rounds for a block, where AES-256-GCM needs 14 and a hash, so it is the faster one on
 * processors without VAES.
 */
#include "gcm.h"

#define TARGET __attribute__((target("avx,aes,pclmul")))
#define NAME aegis_run
#define AES_ROUND _mm_aesenc_si128
#define LANE_CONTEXTS _mm_setzero_si128()

typedef __m128i vector;
typedef __m128i_u unaligned;

TARGET INLINE vector repeated(__m128i block) { return block; }

TARGET INLINE vector widened(__m128i block) { return block; }

TARGET INLINE __m128i folded(vector all) { return all; }

#include "aegis_lanes.h"
