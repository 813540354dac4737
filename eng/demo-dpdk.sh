#!/bin/bash
# Two Orleans silos with a virtual DPDK port each, and a C program whose pages go over those ports and then over UDP.
# It needs no root, huge pages or NIC. usage: eng/demo-dpdk.sh   DEMO_MIB=512 DEMO_CACHE_MIB=64
set -euo pipefail
cd "$(dirname "$0")/.."
fail() { echo "demo-dpdk: $*" >&2; exit 1; }

mib=${DEMO_MIB:-512} cache_mib=${DEMO_CACHE_MIB:-64}
[[ $mib =~ ^[1-9][0-9]*$ && $cache_mib =~ ^[1-9][0-9]*$ ]] || fail "DEMO_MIB and DEMO_CACHE_MIB must be numbers of MiB"
[ -e out/lib/librum_dpdk.so ] || fail "librum_dpdk.so is not built; install libdpdk-dev and dpdk, and run make"

# shellcheck source=eng/demo-silos.sh
. eng/demo-silos.sh
unset "${!RUM_@}"
silos=("$(free_port)" "$(free_port)")
printf '127.0.0.1:%s\n' "${silos[@]}" > "$directory/machines.csv"
export RUM_MACHINES=$directory/machines.csv RUM_CACHE=${cache_mib}M RUM_DPDK=--no-huge RUM_DPDK_FALLBACK=off
for i in 0 1; do
    start_silo $i $((mib * 5 / 4 + 256))M --plane orleans --transport dpdk \
        --dpdk "--no-huge --vdev=net_vhost0,iface=$directory/$i.sock,queues=1"
    RUM_DPDK+=" --vdev=net_virtio_user$i,path=$directory/$i.sock,queues=1,queue_size=1024,mrg_rxbuf=1"
done
for i in 0 1; do wait_for "$directory/silo-$i.log" 'Orleans has joined its cluster' "${pids[i]}"; done
dashboard=http://127.0.0.1:$((silos[0] + 80))/dashboard/
say "Two Orleans silos run with a vhost port each. Their dashboard is at $dashboard"

for transport in dpdk udp; do
    say "Over $transport: a C program calls rum_init and rum_alloc, and uses $mib MiB with a cache of $cache_mib MiB."
    RUM_TRANSPORT=$transport out/bin/demo "$mib" > "$directory/$transport" || fail "the program failed over $transport"
    grep -q "\"transport\":\"$transport" "$directory/$transport" || fail "the pages did not go over $transport"
done

# figures TRANSPORT: a load that takes longer than 1.5 us has waited for its page.
figures() {
    awk -v name="$1" '
        $1 == "phase" { rate[$2] = $3 / $4 }
        $1 == "access" && $2 > 1500 { ns[++buckets] = $2; below[buckets] = faults += $3 }
        $1 == "result" { wrong = $3 }
        function percentile(part,    i) { for (i = 1; below[i] < part * faults; i++); return ns[i] / 1000 }
        END { printf "%-9s %15d %15d %12.1f %12.1f %12d\n", name, rate["fill"], rate["verify"], percentile(0.5), percentile(0.99), wrong }
    ' "$directory/$1"
}
printf '\n%-9s %15s %15s %12s %12s %12s\n' transport 'filled pages/s' 'random pages/s' 'fault p50 us' 'fault p99 us' 'wrong bytes'
figures dpdk
figures udp
say $'\nPages are encrypted and have two copies. Virtual ports show the code path, and not the speed of a NIC.'
[ ! -t 0 ] || read -rp "The silos keep running for $dashboard until you press Enter. "
