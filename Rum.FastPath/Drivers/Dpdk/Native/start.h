/* What the shim needs around rte_eal_init, and which uses none of DPDK's headers. */
#pragma once

#include <stdio.h>

#define EXPORT __attribute__((visibility("default")))

/* A stream that keeps what is written to it for rum_dpdk_messages; NULL without memory. */
FILE *message_stream(void);

/*
 * While `wanted` is set, the library that contains `symbol` finds only these drivers in any folder. It lists their
 * names between colons, as in ":bus_pci:net_ice:". NULL ends that.
 */
void filter_drivers(const void *symbol, const char *wanted);

/* Loads the drivers of a folder whose names match a pattern. Those that cannot be loaded are left out. */
void load_drivers(const char *folder, const char *pattern);
