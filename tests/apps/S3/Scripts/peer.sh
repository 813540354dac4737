#!/bin/bash
# Starts rum-s3 and a Ceph cluster of one in-memory OSD on loopback, and compares their responses (peer_compare.py).
# usage, from the project's root after make: [OUT=out] [PORT=23700] tests/apps/S3/Scripts/peer.sh
set -euo pipefail
out=${OUT:-out} port=${PORT:-23700} work=$(mktemp -d) pids=()
trap '{ kill -9 "${pids[@]}"; wait; } 2> /dev/null || true; rm -rf "$work"' EXIT
export RUM_S3_ACCESS_KEY=owner RUM_S3_SECRET_KEY=owner-secret CEPH_CONF=$work/ceph.conf RUM_MACHINES=$work/machines.csv

for program in ceph-mon ceph-osd radosgw; do
    command -v "$program" > /dev/null || { echo "$program is missing. Install Debian's package of that name." >&2; exit 2; }
done

start() {
    "${@:2}" > "$work/$1.log" 2>&1 &
    pids+=($!)
}

# await NAME PORT
await() {
    curl -s -o /dev/null --noproxy '*' --retry 60 --retry-delay 1 --retry-all-errors -m 5 "http://127.0.0.1:$2/" && return
    echo "$1 did not start:" >&2
    tail -n 20 "$work/$1.log" >&2
    exit 2
}

fsid=$(cat /proc/sys/kernel/random/uuid) osd=$(cat /proc/sys/kernel/random/uuid)
cat > "$CEPH_CONF" << END
[global]
fsid = $fsid
mon host = v2:127.0.0.1:$((port + 3))
public addr = 127.0.0.1
cluster addr = 127.0.0.1
ms bind msgr1 = false
ms mon client mode = crc
auth cluster required = none
auth service required = none
auth client required = none
run dir = $work
crash dir = $work
log file = /dev/null
mon cluster log file = /dev/null
mon data = $work/mon
mon data avail crit = 0
osd data = $work/osd
osd objectstore = memstore
osd pool default size = 1
osd pool default pg num = 4
osd pool default pgp num = 4
osd crush chooseleaf type = 0
rgw data = $work
rgw frontends = beast endpoint=127.0.0.1:$((port + 2))
rgw thread pool size = 8
END
mkdir "$work/mon" "$work/osd"
monmaptool --create --fsid "$fsid" --addv a "[v2:127.0.0.1:$((port + 3))]" "$work/monmap" > /dev/null
ceph-mon --mkfs -i a --monmap "$work/monmap"
start mon ceph-mon -f -i a --public-addr "v2:127.0.0.1:$((port + 3))"
timeout 60 ceph osd new "$osd" > /dev/null
ceph-osd -i 0 --mkfs --osd-uuid "$osd" 2> "$work/osd.log" || { cat "$work/osd.log" >&2; exit 2; }
start osd ceph-osd -f -i 0
timeout 120 radosgw-admin user create --uid owner --display-name owner \
    --access-key "$RUM_S3_ACCESS_KEY" --secret-key "$RUM_S3_SECRET_KEY" > /dev/null
start radosgw radosgw -d

echo "127.0.0.1:$port" > "$RUM_MACHINES"
"$out/bin/rum" cluster init --data "$work/silo" > /dev/null
start silo "$out/bin/rum" silo run --data "$work/silo" --machines "$RUM_MACHINES" --self "127.0.0.1:$port" \
    --memory 256M --plane static --http off
start rum-s3 "$out/bin/rum-s3" --port $((port + 1)) --http off
await radosgw $((port + 2))
await rum-s3 $((port + 1))
radosgw --version
python3 -B "$(dirname "$0")/peer_compare.py" "http://127.0.0.1:$((port + 1))" "http://127.0.0.1:$((port + 2))"
