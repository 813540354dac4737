#!/bin/bash
# make test-pci: runs RUM over DPDK's drivers for emulated PCI NICs, and prints a line for each result. DPDK is
# mandatory throughout. Needs root. Everything runs in a network namespace of its own.
#
#   SCENARIOS   nics: programs in a guest, on each NIC, with a silo outside (nics.sh)
#               guide: the commands of docs/operating/dpdk.md in two guests (guide.sh)
#               engines: a silo with two engines in a guest with two NUMA nodes, on igb with RSS (engines.sh)
#               bond: an agent on a bond, active-backup and LACP, loses each cable under load (bond.sh)
#   RUM_SILO_THREADS   for nics: the silo's engines and queues
#   NICS        for nics; default: virtio-net-pci e1000 e1000e vmxnet3 igb
#
# The logs are in artifacts/pci-logs.
set -euo pipefail
cd "$(dirname "$0")/../.."
fail() { echo "FAILED: $*" >&2; exit 1; }

[ "$(id -u)" = 0 ] || fail "it needs root, for its network namespace and taps"
[ -e out/lib/librum_dpdk.so ] || fail "RUM was built without DPDK: apt-get install libdpdk-dev dpdk && make"
if [ "${1:-}" != --inside ]; then
    tests/Pci/guest.sh
    exec unshare --net tests/Pci/run.sh --inside
fi

logs=$PWD/artifacts/pci-logs place=$(mktemp -d) processes=() taps=0
read -ra nics <<< "${NICS:-virtio-net-pci e1000 e1000e vmxnet3 igb}"
mkdir -p "$logs"
# shellcheck disable=SC2317 # called by the trap
stop() { [ ${#processes[@]} = 0 ] || kill "${processes[@]}" 2> /dev/null || true; wait; processes=(); }
trap 'stop; rm -rf "$place"' EXIT

ip link set lo up
ip link add switch mtu 9000 type bridge
ip address add 10.0.0.254/24 dev switch
ip link set switch up

# Adds a tap to the switch, and leaves its name in $tap.
add_tap() {
    tap=tap$((taps++))
    ip tuntap add dev "$tap" mode tap
    ip link set dev "$tap" mtu 9000 master switch up
}

# await WHAT PROCESS COMMAND...: until the command succeeds, while the process runs.
await() {
    until "${@:3}"; do
        kill -0 "$2" 2> /dev/null || fail "$1 did not happen; see $logs"
        sleep 0.5
    done
}

# add_port NAME QUEUES: adds an interface to the switch, and leaves DPDK's arguments for a packet socket on it in $port.
add_port() {
    port="--no-huge -m $((64 + 64 * $2))"
    port+=" --vdev=net_af_packet0,iface=$1,blocksz=65536,framesz=16384,framecnt=512,qpairs=$2"
    ip link add "$1" mtu 9000 type veth peer name "$1-port" mtu 9000
    ip link set "$1-port" master switch up
    ip link set "$1" up
}

# start_silo NAME UDP_PORT DRIVER_OPTIONS: a cluster of one silo with keys, on a packet socket at the switch.
start_silo() {
    add_port "$1" "${RUM_SILO_THREADS:-1}"
    echo "10.0.0.254:$2" > "$place/$1.csv"
    out/bin/rum silo run --machines "$place/$1.csv" --data "$place/$1" --init --plane static --memory 2G --lease 60s \
        --http off --transport dpdk --dpdk "$port -- $3" > "$logs/$1.log" 2>&1 &
    processes+=($!)
    await "the start of silo $1" $! grep -qs 'joined as silo' "$logs/$1.log"
    (umask 077 && out/bin/rum key tenant test --key-file "$place/$1/cluster.key" > "$place/$1.key")
}

require_nic() {
    qemu-system-x86_64 -device help | grep "^name \"$1\"" > /dev/null ||
        fail "this QEMU has no $1. For igb: apt-get install -t bookworm-backports qemu-system-x86"
}

scenario_nics() {
    local options=() nic
    for nic in "${nics[@]}"; do
        require_nic "$nic"
        add_tap
        options+=(--nic "$nic@$tap")
    done
    start_silo raw 7400 ""
    start_silo routed 7402 "--ip 10.1.0.1/24 --vlan 7"
    add_tap
    tests/Pci/guest.sh --seconds 1500 --control "$tap,10.0.0.3/24" "${options[@]}" -- \
        tests/Pci/nics.sh "$place" "${nics[@]}" | tee "$logs/nics.log"
}

# guide_guest ROLE NUMBER
guide_guest() {
    add_tap
    local control=$tap
    add_tap
    tests/Pci/guest.sh --bare --seconds 2400 --memory 2048 --number "$2" --share "$place/shared" \
        --control "$control,10.0.0.$2/24" --nic "virtio-net-pci@$tap" -- tests/Pci/guide.sh "$1" "$place/shared" \
        > "$logs/guide-$1.log" 2>&1 &
    processes+=($!)
}

get() { curl --silent --show-error --fail --max-time 120 --user rum:change-this-token "http://10.0.0.1:7480/$1"; }

dashboard_shows_dpdk() {
    local silo
    silo=$(get dashboard/DashboardCounters | tee "$logs/guide-dashboard.json" | jq -er '.hosts[0].siloAddress') &&
        get "dashboard/SiloCounters/$silo" | tee -a "$logs/guide-dashboard.json" |
        jq -e 'any(.name == "rum.transport.dpdk")' > /dev/null
}

scenario_guide() {
    mkdir "$place/shared"
    guide_guest silo 1
    await "the guide's steps on the silo" $! test -e "$place/shared/web.key"
    guide_guest client 2
    wait $! || fail "the guide's steps on the client; see $logs/guide-client.log"
    grep '^ok:' "$logs/guide-client.log"

    # The dashboard starts to collect at its first request.
    local end=$((SECONDS + 300))
    until dashboard_shows_dpdk; do
        [ $SECONDS -lt $end ] || fail "Orleans' dashboard does not show the DPDK transport; see $logs/guide-dashboard.json"
        sleep 2
    done
    echo "ok: Orleans' dashboard shows the DPDK transport"
    get stats > "$logs/guide-stats.json"
    jq -er '.counters | [.["rum.silo.dpdk.bytes.sent"], .["rum.silo.udp.bytes.sent"]] | select(.[0] > 50 * .[1])
        | "ok: the silo sent \(.[0]) bytes over DPDK and \(.[1]) over UDP"' "$logs/guide-stats.json" ||
        fail "the silo's pages did not go over DPDK; see $logs/guide-stats.json"
}

scenario_engines() {
    local shared=$place/engines control host
    require_nic igb
    mkdir "$shared"
    echo 10.0.0.4:7400 > "$shared/machines.csv"
    add_tap
    control=$tap
    add_tap
    tests/Pci/guest.sh --numa --seconds 1500 --memory 2048 --share "$shared" --control "$control,10.0.0.4/24" \
        --nic "igb@$tap" -- tests/Pci/engines.sh "$shared" > "$logs/engines.log" 2>&1 &
    processes+=($!)
    await "the start of the silo" $! test -e "$shared/ready"
    add_port clients 1
    # The ring spreads their segments over the engines, and RSS must follow that from any address.
    for host in {10..25}; do
        RUM_MACHINES=$shared/machines.csv RUM_KEY_FILE=$shared/test.key RUM_TRANSPORT=dpdk RUM_DPDK_FALLBACK=off \
            RUM_DPDK="$port -- --ip 10.2.0.$host/24" RUM_CACHE=2M RUM_START_TIMEOUT=120s RUM_FAULT_TIMEOUT=60s \
            out/bin/demo 4 > "$logs/engines-client.log" 2>&1 || true
        grep -q "^result $((4 << 20)) 0$" "$logs/engines-client.log" ||
            fail "the program at 10.2.0.$host; see $logs/engines-client.log"
    done
    echo "ok: programs at 16 addresses verified every byte"
    # Not rum stats: on a busy machine, an emulated silo answers later than that command waits.
    curl --silent --show-error --fail --max-time 120 --output "$logs/engines.json" http://10.0.0.4:7480/stats
    jq -er '.. | objects | select(has("rum.silo.dpdk.frames.misdirected"))
        | [.["rum.silo.dpdk.frames.misdirected"], .["rum.silo.dpdk.frames.received"]] | select(100 * .[0] < .[1])
        | "ok: \(.[0]) of \(.[1]) packets arrived at the wrong queue"' "$logs/engines.json" ||
        fail "RSS does not follow the engines; see $logs/engines.json"
    touch "$shared/done"
    wait $! || fail "the silo's queues or NUMA nodes; see $logs/engines.log"
    grep '^ok:' "$logs/engines.log"
}

scenario_bond() {
    # Linux runs LACP only on links that report a speed.
    local nic=virtio-net-pci,speed=10000,duplex=full
    gcc -O2 -Wall -Wextra -Werror -I include tests/Pci/load.c -o "$place/load" -L out/lib -lrum -Wl,-rpath,"$PWD/out/lib"
    RUM_SILO_THREADS=2 start_silo bonded 7404 "--ip 10.3.0.1/24"
    add_tap
    tests/Pci/guest.sh --seconds 1500 --control "$tap,10.0.0.5/24" --nic "$nic@0" --nic "$nic@1" --nic "$nic@0" \
        --nic "$nic@1" -- tests/Pci/bond.sh "$place" | tee "$logs/bond.log"
}

for scenario in ${SCENARIOS:-nics guide engines bond}; do
    declare -F "scenario_$scenario" > /dev/null || fail "there is no scenario $scenario; $0 lists them"
    "scenario_$scenario"
    stop
done
echo "test-pci: all passed"
