#!/bin/bash
# Runs in a guest: bond.sh FOLDER. An agent has the first two NICs. Their cables lead to the other two, where the guest's
# kernel is the switch: a bridge to the silo outside, with Linux's bonding driver as the LACP partner.
set -euo pipefail
place=$1
export DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0
trap '[ $? = 0 ] || tail -n 70 /run/*.log /proc/net/bonding/*' EXIT
fail() { echo "FAILED: $*"; exit 1; }

# await WHAT COMMAND...
await() {
    local end=$((SECONDS + 400))
    until "${@:2}"; do
        if [ $SECONDS -gt $end ] || ! kill -0 "$!"; then fail "$1 did not happen"; fi
        sleep 1
    done
}

rounds() { grep -c '^round' /run/load.log || true; }
has_rounds() { [ "$(rounds)" -ge "$1" ]; }
received() { cat "/sys/class/net/eth$(($1 + 1))/statistics/rx_bytes"; }
has_received() { [ "$(received "$1")" -gt "$2" ]; }
carries() { await "traffic on cable $1" has_received "$1" $(($(received "$1") + (1 << 20))); }
cable() { printf 'set_link nic%s %s\n' "$1" "$2" $(($1 + 2)) "$2" > /dev/ttyS2; }
is_logged() { grep "port 0000:0$(($1 + 1)):00.0" /run/agent.log | tail -n 1 | grep -q "$2"; }

# pull_each_cable NAME MODE WORKERS
pull_each_cable() {
    local agent input number
    out/bin/rum agent --dpdk "--vdev=net_bonding0,mode=$2,member=01:00.0,member=02:00.0 -- --ip 10.3.0.2/24 --mtu 1500" \
        > /run/agent.log 2>&1 &
    agent=$!
    await "the agent's start" grep -qs 'sharing DPDK port net_bonding0' /run/agent.log
    RUM_MACHINES=$place/bonded.csv RUM_KEY_FILE=$place/bonded.key RUM_DPDK_FALLBACK=off RUM_CACHE=2M \
        RUM_WORKERS=$3 RUM_START_TIMEOUT=120s RUM_FAULT_TIMEOUT=60s "$place/load" > /run/load.log 2>&1 < /run/input &
    exec {input}> /run/input
    await "the first rounds" has_rounds 2
    for number in 0 1; do
        carries $number
        cable $number off
        await "the report of cable $number" is_logged $number 'is down'
        await "progress without cable $number" has_rounds $(($(rounds) + 3))
        carries $((1 - number))
        cable $number on
        await "the return of cable $number" is_logged $number 'is up again'
    done
    if [ "$1" = LACP ]; then
        carries 0
        carries 1
        echo "ok: LACP: one program's pages use both cables"
    fi
    exec {input}>&-
    wait $! || fail "$1: the program failed"
    grep -v '^round' /run/load.log || true
    echo "ok: $1: each cable was pulled under load, and every byte was right in $(rounds) rounds of 4 MiB"
    kill "$agent"
    wait "$agent" || fail "$1: the agent failed"
    rm /run/*.log
}

mkfifo /run/input
for nic in 0000:03:00.0 0000:04:00.0; do
    echo $nic > /sys/bus/pci/devices/$nic/driver/unbind
    echo virtio-pci > /sys/bus/pci/devices/$nic/driver_override
    echo $nic > /sys/bus/pci/drivers_probe
done
modprobe bridge
modprobe bonding max_bonds=1 mode=802.3ad miimon=100 lacp_rate=fast xmit_hash_policy=layer3+4
ip -batch - << 'END'
link add switch address 52:54:00:00:00:ee up type bridge
address flush dev eth0
address add 10.0.0.5/24 dev switch
link set eth0 master switch
link set eth1 master switch up
link set eth2 master switch up
END
pull_each_cable active-backup 1 4

ip -batch - << 'END'
link set eth1 nomaster down
link set eth2 nomaster down
link set eth1 master bond0
link set eth2 master bond0
link set bond0 master switch up
END
pull_each_cable LACP 4 0
