/*
 * AEGIS-256. It needs 6 AES rounds for a block, where AES-256-GCM needs 14 and a hash, so it is the faster one on
 * processors without VAES.
 */
#include "vector128.h"

#define NAME aegis_run
#define LANE_CONTEXTS _mm_setzero_si128()

#include "aegis_lanes.h"
