#!/bin/bash
# Runs in a guest: nics.sh FOLDER MODEL... Each NIC carries a program that verifies every byte. The folder has the
# machines file and a tenant key for the clusters "raw" and "routed".
set -u
place=$1 status=0
shift
export RUM_TRANSPORT=dpdk RUM_DPDK_FALLBACK=off RUM_CACHE=2M RUM_START_TIMEOUT=60s RUM_FAULT_TIMEOUT=60s
MIB=6 USER_ID=7400

# An unprivileged user may not be able to read the repository.
cp --parents out/bin/demo out/lib/librum.so out/lib/librum_dpdk.so /run
install -o $USER_ID -m 600 -t /run "$place"/{raw,routed}.{csv,key}

# demo CLUSTER DPDK_ARGUMENTS [COMMAND_PREFIX]...
demo() {
    local key=$place/$1.key
    [ $# = 2 ] || key=/run/$1.key
    RUM_MACHINES=/run/$1.csv RUM_KEY_FILE=$key RUM_DPDK=$2 "${@:3}" timeout -k 1 240 /run/out/bin/demo $MIB > /run/said 2>&1
}

failed() {
    echo "FAILED: $1"
    grep -v -E '^(progress|access) ' /run/said
    status=1
}

counter() { sed -n "s/.*\"$1\": *\([0-9]*\).*/\1/p" /run/said; }

# carries WHAT ARGUMENTS_OF_DEMO...: no byte is wrong, and what did not fit the cache went over DPDK.
carries() {
    if demo "${@:2}" && grep -q "^result $((MIB << 20)) 0$" /run/said && [ "$(counter udp_bytes_sent)" = 0 ] &&
        [ "$(counter dpdk_bytes_received)" -gt $(((MIB - 2) << 20)) ]; then
        echo "ok: $1: $(counter dpdk_bytes_sent) bytes sent and $(counter dpdk_bytes_received) received over DPDK," \
            "$(counter resends) retransmissions, workers: $(counter workers)"
    else
        failed "$1"
    fi
}

# is_refused WHAT MESSAGE ARGUMENTS_OF_DEMO...
is_refused() {
    demo "${@:3}"
    if [ $? = 2 ] && grep -q "$2" /run/said; then echo "ok: $1: $(cat /run/said)"; else failed "$1"; fi
}

bind() {
    [ ! -e "/sys/bus/pci/devices/$1/driver" ] || echo "$1" > "/sys/bus/pci/devices/$1/driver/unbind"
    echo "$2" > "/sys/bus/pci/devices/$1/driver_override"
    echo "$1" > /sys/bus/pci/drivers_probe
}

test_virtual_function() {
    local device=/sys/bus/pci/devices/$1 function interface
    modprobe igb
    bind "$1" igb
    echo 0 > "$device/sriov_drivers_autoprobe"
    echo 1 > "$device/sriov_numvfs"
    function=$(basename "$(readlink "$device/virtfn0")") interface=$(ls "$device/net")
    ip link set "$interface" mtu 9000 up
    ip link set "$interface" vf 0 mac 52:54:00:00:00:f0
    bind "$function" vfio-pci
    carries "a virtual function of igb" raw "-a $function"
}

test_permissions() {
    local user=(setpriv --reuid "$USER_ID" --regid "$USER_ID" --clear-groups) group
    chown $USER_ID /dev/vfio/[0-9]*
    carries "a user who is not root" raw "-a $1" prlimit --memlock=unlimited "${user[@]}"
    is_refused "too little locked memory" "ulimit -l" raw "-a $1" prlimit --memlock=$((8 << 20)) "${user[@]}"
    # VFIO gives a group to one process at a time.
    exec {group}<> "/dev/vfio/$(basename "$(readlink "/sys/bus/pci/devices/$1/iommu_group")")"
    is_refused "a NIC that another process has" "Another process has this NIC.*rum agent" raw "-a $1"
    exec {group}>&-
}

number=0
for model in "$@"; do
    number=$((number + 1))
    nic=$(printf 0000:%02x:00.0 $number)
    for workers in 0 1; do
        RUM_WORKERS=$workers carries "$model, raw Ethernet" raw "-a $nic"
    done
    RUM_WORKERS=4 carries "$model, IPv4 in a VLAN" routed "-a $nic -- --ip 10.1.0.$((number + 1))/24 --vlan 7"
    [ $number != 1 ] || test_permissions "$nic"
    [ "$model" != igb ] || test_virtual_function "$nic"
done
exit $status
