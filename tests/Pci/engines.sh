#!/bin/bash
# Runs in a guest with two NUMA nodes: engines.sh SHARED_FOLDER. Starts a silo with two engines on the first NIC. When
# the programs outside are done, it checks that both receive queues were used, and where the engines and pages are.
set -euo pipefail
shared=$1
fail() { echo "FAILED: $*"; exit 1; }

# An emulated CPU is about twenty times slower.
export DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0
out/bin/rum silo run --machines "$shared/machines.csv" --data /run/silo --init --plane static --memory 256M --threads 2 \
    --suspect 60s --lease 120s --http 10.0.0.4:7480 \
    --transport dpdk --dpdk "-a 0000:01:00.0 -- --ip 10.2.0.1/24" > /run/log 2>&1 &
silo=$!
trap 'cat /run/log' EXIT
until grep -q 'joined as silo' /run/log; do kill -0 $silo; sleep 1; done
(umask 077 && out/bin/rum key tenant test --key-file /run/silo/cluster.key > "$shared/test.key")
touch "$shared/ready"
until [ -e "$shared/done" ]; do kill -0 $silo; sleep 1; done

grep vfio /proc/interrupts
for vector in 1 2; do
    count=$(awk -v name="vfio-msix[$vector]" 'index($0, name) { print $2 + $3 }' /proc/interrupts)
    [ "${count:-0}" -gt 0 ] || fail "receive queue $((vector - 1)) raised no interrupt"
    echo "ok: receive queue $((vector - 1)) raised $count interrupts"
done

grep prefer /proc/$silo/numa_maps
node=0
for engine in rum-pages rum-pages-1; do
    thread=$(dirname "$(grep -lx $engine /proc/$silo/task/*/comm)")
    grep -qx "Cpus_allowed_list:.$node" "$thread/status" || fail "$engine is not on the CPU of node $node"
    ranges=$(grep "prefer:$node " /proc/$silo/numa_maps) || fail "no memory prefers node $node"
    [[ $ranges = *" N$node="* && $ranges != *" N$((1 - node))="* ]] || fail "the pages of $engine are not on node $node"
    echo "ok: $engine runs on node $node, and its pages and tables are there:" \
        "$(grep -o "N$node=[0-9]*" <<< "$ranges" | xargs)"
    node=1
done
