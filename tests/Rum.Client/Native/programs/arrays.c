/* A library with more static data than the job of JobTests.cs has memory. */
#include "check.h"

static uint64_t array[(96 << 20) / sizeof(uint64_t)];

__attribute__((constructor)) static void use_array(void)
{
    fill(array, sizeof array, 1);
    verify(array, sizeof array, 1);
}
