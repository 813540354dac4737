#!/bin/bash
# make test-disk: tests rum disk with the kernel's NBD client, and rum swap, in a QEMU guest. Three silos run outside
# of it. Needs root, and runs in a network namespace of its own. The logs are in artifacts/disk-logs.
#
#   SCENARIOS   of guest.sh; default: filesystem swap programs postgresql crash unit
set -euo pipefail
cd "$(dirname "$0")/../.."
fail() { echo "FAILED: $*" >&2; exit 1; }

[ "$(id -u)" = 0 ] || fail "it needs root, for its network namespace and tap"
if [ "${1:-}" != --inside ]; then
    tests/Pci/guest.sh
    exec unshare --net tests/Disk/run.sh --inside
fi

read -ra scenarios <<< "${SCENARIOS:-filesystem swap programs postgresql crash unit}"
logs=$PWD/artifacts/disk-logs place=$(mktemp -d) silos=() guest=''
shared=$place/shared
mkdir -p "$logs" "$shared" "$place"/snapshots-{7402,7404}
rm -f "$logs"/*.log
trap '{ kill $guest || true; kill -9 "${silos[@]}" || true; wait; } 2> /dev/null; rm -rf "$place"' EXIT
gcc -D_GNU_SOURCE -O2 -Wall -Wextra -Werror -o "$shared/pressure" tests/Disk/pressure.c
GOCACHE=$place/go go build -o "$shared/heap" tests/Disk/heap.go

ip link set lo up
ip tuntap add dev tap0 mode tap
ip address add 10.0.0.254/24 dev tap0
ip link set tap0 up
printf '10.0.0.254:%s\n' 7400 7402 7404 > "$shared/machines.csv"
export RUM_MACHINES=$shared/machines.csv

# start_silo PORT OPTION...
start_silo() {
    local end=$((SECONDS + 120))
    [ ! -e "$logs/$1.log" ] || mv "$logs/$1.log" "$logs/$1-$SECONDS.log"
    out/bin/rum silo run --machines "$RUM_MACHINES" --self "10.0.0.254:$1" --plane static --lease 60s --http off \
        --snapshot-every 0s --snapshot-on-stop false --hand-over 0s \
        "${@:2}" > "$logs/$1.log" 2>&1 &
    silos[$1]=$!
    until grep -qs ' under the name ' "$logs/$1.log"; do
        [ $SECONDS -lt $end ] || fail "a silo did not start; see $logs/$1.log"
        sleep 0.2
    done
}

start_store() { start_silo "$1" --memory 1G --snapshots "$place/snapshots-$1" --key-file "$place/data/cluster.key"; }

kill_silo() {
    kill -9 "${silos[$1]}"
    wait "${silos[$1]}" 2> /dev/null || true
}

# Only the last two hold pages, so the one that is killed holds a copy of each.
start_silo 7400 --memory 0 --init --copies 1 --data "$place/data"
for port in 7402 7404; do start_store $port; done
export RUM_KEY_FILE=$place/data/cluster.key
(umask 077 && out/bin/rum key tenant guest > "$shared/guest.key")

# anonymous FIELD: of the swap segments. The server also has the small first segment of its unused heap.
anonymous() { out/bin/rum segment list --json | jq -c "[.[] | select(.key == \"\" and .size_bytes >= (64 * 1048576)) | .$1]"; }

# Whether the page pool of a silo, its only writable mapping of 1 to 2 GiB, contains a text.
silo_holds() {
    local process=/proc/${silos[7404]} start end mode
    while IFS='- ' read -r start end mode _; do
        [[ $mode = rw* && $(((0x$end - 0x$start) >> 30)) = 1 ]] || continue
        dd if="$process/mem" bs=1M iflag=skip_bytes,count_bytes skip=$((0x$start)) count=$((0x$end - 0x$start)) status=none
    done < "$process/maps" | tr -s '\0' '\n' | LC_ALL=C grep -acF "$1" > /dev/null
}

step() {
    case $1 in
        snapshot)
            silo_holds 'Disks and swap' || fail "the search of a silo's memory misses a disk's text"
            out/bin/rum snapshot create files > /dev/null
            ;;
        power-cut)
            for port in 7402 7404; do kill_silo $port; done
            for port in 7402 7404; do start_store $port; done
            ;;
        accept)
            RUM_KEY_FILE=$shared/guest.key out/bin/rum disk accept files
            ;;
        check-secrecy)
            [ "$(anonymous copies)" = '[2]' ] || fail "swap is not one anonymous segment with two copies: $(anonymous copies)"
            ! silo_holds SWAPTEXT || fail "a silo holds swapped pages unencrypted"
            out/bin/rum snapshot create swap > /dev/null
            [ -z "$(find "$place"/snapshots-* -newer "$shared/swap-begins" -size +16M)" ] ||
                fail "a snapshot holds swapped pages"
            echo "ok: swap has two copies, is encrypted on the silos, and is in no snapshot"
            ;;
        kill-silo)
            kill_silo 7402
            ;;
        check-freed)
            [ "$(anonymous id)" = '[]' ] || fail "the swap's segment was not freed"
            start_store 7402
            ;;
    esac
    touch "$shared/$1.done"
}

exec {output}< <(
    exec tests/Pci/guest.sh --bare --memory 640 --seconds 3600 --share "$shared" --control tap0,10.0.0.3/24 -- \
        tests/Disk/guest.sh "$shared" "${scenarios[@]}" 2>&1
)
guest=$!
while read -r -u "$output" line; do
    case $line in
        host:*) step "${line#host: }" ;;
        *) echo "$SECONDS s: $line" | tee -a "$logs/guest.log" ;;
    esac
done
wait "$guest" || fail "see $logs"
guest=
echo "test-disk: all passed"
