#!/bin/bash
# make test-programs: runs real programs under plain rum run with half of their memory, on two Orleans silos with keys.
# Needs root, and runs in network and mount namespaces of its own.
#
#   PROGRAMS   of programs.py; default: all
set -euo pipefail
cd "$(dirname "$0")/../.."
fail() { echo "FAILED: $*" >&2; exit 1; }

[ "$(id -u)" = 0 ] || fail "it needs root, for its cgroups and namespaces"
if [ "${1:-}" != --inside ]; then
    [[ ${PROGRAMS:-qemu} != *qemu* ]] || tests/Pci/guest.sh
    # Not in /tmp, which may be in memory.
    place=$(mktemp -d -p /var/tmp)
    trap 'rm -rf --one-file-system "$place"' EXIT
    unshare --net --mount tests/Programs/run.sh --inside "$place"
    exit
fi

read -ra programs <<< "${PROGRAMS:-}"
place=$2 silos=()
trap '{ kill -9 "${silos[@]}" || true; wait; } 2> /dev/null' EXIT
ip link set lo up

# PostgreSQL refuses root. Its user gets RUM and copies of the devices in this namespace only.
umask 022
chmod 755 "$place"
mount --mkdir --bind -o ro out "$place/out"
mount --mkdir -t tmpfs -o mode=755 none "$place/private"
for device in userfaultfd fuse; do
    cp -a /dev/$device "$place/private"
    chown nobody "$place/private/$device"
    mount --bind "$place/private/$device" /dev/$device
done
mount -t tmpfs none /dev/shm

unset "${!RUM_@}"
export ROOT=$PWD PATH=$place/out/bin:$PATH RUM_MACHINES=$place/machines.csv RUM_KEY_FILE=$place/private/cluster.key
printf '127.0.0.1:%s\n' 7400 7410 > "$RUM_MACHINES"
rum key init "$RUM_KEY_FILE" > /dev/null
# The two silos hold the programs only once.
first=(--init --copies 1)
for port in 7400 7410; do
    rum silo run --machines "$RUM_MACHINES" --self 127.0.0.1:$port "${first[@]}" --data "$place/data$port" \
        --key-file "$RUM_KEY_FILE" --memory 1G --transport udp --plane orleans --http off > "$place/$port.log" 2>&1 &
    silos+=($!) first=()
done
for port in 7400 7410; do
    until grep -qs 'Orleans has joined its cluster' "$place/$port.log"; do
        [ $SECONDS -lt 300 ] || fail "the silos did not start: $(cat "$place"/*.log)"
        sleep 0.2
    done
done
rum key tenant jobs | install -o nobody -m 600 /dev/stdin "$place/private/jobs.key"

RUM_KEY_FILE=$place/private/jobs.key /usr/bin/python3 -B tests/Programs/compare.py "$place" "${programs[@]}"
