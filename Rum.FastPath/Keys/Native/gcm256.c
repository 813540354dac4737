/* The bulk of AES-256-GCM with 256-bit VAES and VPCLMULQDQ, for processors without AVX-512 (Zen 3, Alder Lake). */
#include "vector256.h"

#define NAMED(name) name##_256
#define EACH(operation) _mm256_##operation
#define CLMUL _mm256_clmulepi64_epi128
#define AES_LAST _mm256_aesenclast_epi128
#define BLOCK_NUMBERS _mm256_setr_epi32(0, 0, 0, 0, 1, 0, 0, 0)

#include "gcm_groups.h"
