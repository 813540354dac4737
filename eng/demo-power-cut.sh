#!/bin/bash
# Three silos with keys hold a program's named segments, an SQLite database, rum-kvs and rum-s3. All processes are
# killed and started again with the same commands, and every byte is compared.
# usage: eng/demo-power-cut.sh   DEMO_POWER_MIB=32 of data in each of the four
set -euo pipefail
cd "$(dirname "$0")/.."

MIB=${DEMO_POWER_MIB:-32}
OUT=$PWD/out
for tool in redis-cli s3cmd sqlite3; do
    command -v $tool > /dev/null || { echo "demo-power-cut: $tool is missing; run eng/install.sh power-cut" >&2; exit 1; }
done
# shellcheck source=eng/demo-silos.sh
. eng/demo-silos.sh
cd "$directory"

for _ in 0 1 2; do silos+=("$(free_port)"); done
printf '127.0.0.1:%s\n' "${silos[@]}" > machines.csv
kvs_port=$(free_port) s3_port=$(free_port)
export RUM_MACHINES=$directory/machines.csv RUM_KEY_FILE=$directory/cluster.key
"$RUM" cluster init --data data-0 --copies 2 --key-file cluster.key > /dev/null
(umask 077 && "$RUM" key tenant shop > shop.key)
as_tenant() { RUM_KEY_FILE=$directory/shop.key "$@"; }

# Starts everything at once, as a machine does when it boots.
start_all() {
    pids=()
    for i in 0 1 2; do
        "$RUM" silo run --machines machines.csv --self "127.0.0.1:${silos[i]}" --data "data-$i" --key-file cluster.key \
            --memory "$((MIB * 8 + 512))M" --snapshot-every 2s > "silo-$i.log" 2>&1 &
        pids+=($!)
    done
    [ "$1" = again ] || until "$RUM" status 2> /dev/null | grep -q "council of 3"; do
        kill -0 "${pids[@]}" || { cat silo-?.log >&2; exit 1; }
        sleep 0.2
    done
    RUM_KEY_FILE=shop.key "$OUT/bin/rum-kvs" --port "$kvs_port" --memory 64M > kvs.log 2>&1 &
    pids+=($!)
    RUM_KEY_FILE=shop.key "$OUT/bin/rum-s3" --port "$s3_port" > s3.log 2>&1 &
    pids+=($!)
    wait_for kvs.log "serves at" "${pids[3]}"
    wait_for s3.log "serves at" "${pids[4]}"
}

segments() { as_tenant "$OUT/bin/segments" "$@"; }
sql() { as_tenant sqlite3 -bail -cmd ".load $OUT/lib/librum_sqlite" -cmd ".open 'file:shop/shop.db?vfs=rum'" :memory: "$1"; }
redis() { redis-cli -p "$kvs_port" "$@"; }
s3() { s3cmd -c s3cfg --no-progress "$@"; }

# Each prints all that its store holds.
read_segments() { segments get orders && segments get customers; }
read_sqlite() { sql "SELECT line FROM lines ORDER BY rowid"; }
read_kvs() { seq -f 'GET line:%.0f' "$(wc -l < data)" | redis; }
read_s3() { s3 get s3://shop/data - 2> /dev/null; }

start_all first
say "Three silos with keys run at ports ${silos[*]}, and take a snapshot every 2 s. rum-kvs and rum-s3 use them."
head -c "$((MIB * 768 * 1024))" /dev/urandom | base64 -w 16383 > data
split -n 2 data half-
segments put orders half-aa
segments put customers half-ab
sql "CREATE TABLE lines(line TEXT)"
sql ".import data lines"
awk '{ key = "line:" NR; printf "*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", length(key), key, length($0), $0 }' data |
    redis --pipe > /dev/null
read -r id secret < <(awk '/^(access|secret) key/ { printf "%s ", $3 } END { print "" }' s3.log)
printf '[default]\naccess_key = %s\nsecret_key = %s\nhost_base = %s\nhost_bucket = %s\nuse_https = False\n' \
    "$id" "$secret" "127.0.0.1:$s3_port" "127.0.0.1:$s3_port" > s3cfg
s3 mb s3://shop > /dev/null
s3 put data s3://shop/ > /dev/null
say "Stored $MIB MiB each in two named segments, an SQLite database, rum-kvs and rum-s3. Waiting for the next snapshot."

stored_ms=$(($(now) / 1000000))
snapshot_ms() { "$RUM" status --json | sed -n 's/.*"power_cut_time_ms": *\([0-9]*\).*/\1/p' | grep . || echo 0; }
until [ "$(snapshot_ms)" -gt "$stored_ms" ]; do
    [ $(($(now) / 1000000 - stored_ms)) -lt 120000 ] || { "$RUM" snapshot list >&2; exit 1; }
    sleep 0.2
done
"$RUM" status | grep '^risk'

{ kill -9 "${pids[@]}"; wait || true; } 2> /dev/null
say "Killed all silos and both servers. Starting them again with the same commands."
begun=$(now)
start_all again
say "Both servers are back after $(seconds "$begun") s."
"$RUM" status | grep '^recovery'

say ""
wrong=0
for store in segments sqlite kvs s3; do
    if "read_$store" | cmp - data; then result="$(wc -c < data) bytes, all correct"; else result=WRONG wrong=1; fi
    printf '  %-10s %s\n' "$store" "$result"
done
say ""
[ "$wrong" = 0 ] || { say "WRONG BYTES."; exit 1; }
say "Every byte of the last snapshot is back."
