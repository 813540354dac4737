#!/bin/bash
# make bench-mount: rum mount beside a scan of release 0.4.0, and beside s3fs and rclone on rum-s3. The silos are at the
# other end of a virtual link, with keys. Needs root, and runs in network and mount namespaces of its own.
#
#   FIGURES   of measure.py; default: all
#   REPEATS   default: 3
set -euo pipefail
cd "$(dirname "$0")/../.."
[ "$(id -u)" = 0 ] || { echo "FAILED: it needs root, for its namespaces" >&2; exit 1; }
export RELEASE=$PWD/artifacts/released/f305667e
if [ "${1:-}" != --inside ]; then
    eng/build-release.sh f305667e > /dev/null
    exec unshare --net --mount bench/Mount/run.sh --inside
fi

place=$(mktemp -d -p /var/tmp) servers=()
trap '{ kill -9 "${servers[@]}" || true; wait; } 2> /dev/null; umount -lq "$place/m" || true; rm -rf --one-file-system "$place"' EXIT

# await FILE TEXT
await() {
    for _ in $(seq 600); do grep -qs "$2" "$1" && return; sleep 0.1; done
    echo "FAILED: $1 lacks '$2': $(cat "$1")" >&2
    exit 1
}

unshare --net sh -c 'echo ready; exec sleep infinity' > "$place/far" &
far=$! servers+=($!)
await "$place/far" ready
ip link add near type veth peer name far netns $far
ip address add 10.77.0.2/24 dev near
for link in lo near; do ip link set $link up; done
nsenter -t $far -n sh -ec 'ip address add 10.77.0.1/24 dev far; ip link set lo up; ip link set far up'

unset "${!RUM_@}" "${!AWS_@}"
export PATH=$PWD/out/bin:$PATH RUM_MACHINES=$place/machines.csv RUM_KEY_FILE=$place/cluster.key RUM_TRANSPORT=udp
printf '10.77.0.1:%s\n' 7400 7410 > "$RUM_MACHINES"
echo 10.77.0.1:7500 > "$place/release.csv"
rum key init "$RUM_KEY_FILE" > /dev/null

# silo PORT MACHINES COMMAND...: snapshots would add to whichever figure is measured at the time.
silo() {
    nsenter -t $far -n "${@:3}" --machines "$2" --self "10.77.0.1:$1" --data "$place/data$1" --key-file "$RUM_KEY_FILE" \
        --memory 5G --http off > "$place/$1.log" 2>&1 &
    servers+=($!)
}
silo 7400 "$RUM_MACHINES" rum silo run --init --snapshot-every 0s
silo 7410 "$RUM_MACHINES" rum silo run --snapshot-every 0s
silo 7500 "$place/release.csv" dotnet "$RELEASE/rum.dll" silo run --init
for port in 7400 7410 7500; do await "$place/$port.log" 'Orleans has joined its cluster'; done
rum cluster wait > /dev/null

export AWS_ACCESS_KEY_ID=bench AWS_SECRET_ACCESS_KEY=bench-secret-of-this-run
RUM_S3_ACCESS_KEY=$AWS_ACCESS_KEY_ID RUM_S3_SECRET_KEY=$AWS_SECRET_ACCESS_KEY rum-s3 > "$place/s3.log" 2>&1 &
servers+=($!)
await "$place/s3.log" 9000

read -ra figures <<< "${FIGURES:-}"
/usr/bin/python3 -B bench/Mount/measure.py "$place" "${REPEATS:-3}" "${figures[@]}"
