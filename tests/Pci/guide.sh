#!/bin/bash
# Runs in a guest: guide.sh silo|client SHARED_FOLDER. Follows the blocks of docs/operating/dpdk.md that are meant for that machine.
set -euo pipefail
role=$1 shared=$2 root=$PWD

# RUM is not installed, and the guests have no ssh.
export PATH=$root/out/bin:$PATH LD_LIBRARY_PATH=$root/out/lib
# shellcheck disable=SC2317 # called by the guide
rum-demo() { demo "$@" | grep -E '^(result|stats) ' | tee demo.out; }
# shellcheck disable=SC2317
scp() { install -m 600 "$shared/$(basename "$1")" "$2"; }

# An emulated CPU is about twenty times slower.
export DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0 RUM_SILO_SUSPECT=60s RUM_SILO_LEASE=120s RUM_START_TIMEOUT=120s

steps=$(awk -v role="$role" '/^```/ { taken = 0 } taken; /^# on / { taken = index($0, role) }' docs/operating/dpdk.md)
set -x
eval "$steps"
set +x

if [ "$role" = silo ]; then
    tail -n +1 -f silo.log &
    until grep -q 'joined as silo' silo.log; do kill -0 %1 && sleep 1; done
    cp machines.csv web.key "$shared"
    wait
fi
grep -E '^result [0-9]+ 0$' demo.out | sed 's/^/ok: the C program: /'
grep -q '"udp_bytes_sent": *0,' demo.out
echo "ok: the C# program verified its table"
