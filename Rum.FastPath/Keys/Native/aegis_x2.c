/* AEGIS-256X2: two states side by side, for processors with 256-bit VAES. */
#include "vector256.h"

#define NAME aegis_x2_run
/* Each lane's number, and that of the last lane. */
#define LANE_CONTEXTS _mm256_setr_epi64x(0x100, 0, 0x101, 0)

#include "aegis_lanes.h"
