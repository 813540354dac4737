#!/bin/bash
# Prints the Debian packages with DPDK's drivers for common NICs, in the version that librum_dpdk.so is linked to,
# separated by commas. Prints nothing if RUM was built without DPDK.
set -euo pipefail
shim=$(dirname "$0")/../out/lib/librum_dpdk.so
[ -e "$shim" ] || exit 0
abi=$(readelf -d "$shim" | sed -n 's/.*\[librte_eal\.so\.\([0-9]*\)\]/\1/p')
# A name that ends in a digit has a hyphen before the version.
printf "librte-%s$abi\n" bus-pci bus-vdev mempool-ring \
    net-{af-packet,bnxt,e1000-,ena,i40e,iavf,ice,igc,ixgbe,mlx5-,virtio,vmxnet3-} | paste -sd,
