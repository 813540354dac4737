/* The bulk of AES-256-GCM with AVX, for processors without VAES (Skylake, Zen 2). */
#include "vector128.h"

#define NAMED(name) name##_128
#define EACH(operation) _mm_##operation
#define CLMUL _mm_clmulepi64_si128
#define AES_LAST _mm_aesenclast_si128
#define BLOCK_NUMBERS _mm_setzero_si128()

#include "gcm_groups.h"
