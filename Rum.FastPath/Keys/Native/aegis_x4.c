/* AEGIS-256X4: four states side by side, for processors with 512-bit VAES. */
#include "vector512.h"

#define NAME aegis_x4_run
/* Each lane's number, and that of the last lane. */
#define LANE_CONTEXTS _mm512_setr_epi64(0x300, 0, 0x301, 0, 0x302, 0, 0x303, 0)

#include "aegis_lanes.h"
