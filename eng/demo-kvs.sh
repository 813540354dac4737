#!/bin/bash
# Three silos, and rum-kvs with eight times more data than its memory, driven by the real redis-cli and redis-benchmark. A silo and the server are killed, the server is started again, and every value is read and
# compared. usage: eng/demo-kvs.sh   DEMO_KVS_MIB=512 data, DEMO_KVS_MEMORY=64M the server's memory
set -euo pipefail
cd "$(dirname "$0")/.."

MIB=${DEMO_KVS_MIB:-512} MEMORY=${DEMO_KVS_MEMORY:-64M}
BYTES=1000 BATCH=100
KEYS=$((MIB * 1048576 / BYTES / BATCH * BATCH))
KVS=$PWD/out/bin/rum-kvs
for tool in redis-cli redis-benchmark; do
    command -v $tool > /dev/null || { echo "demo-kvs: $tool is missing; it comes with Debian's package redis-tools" >&2; exit 1; }
done

. eng/demo-silos.sh
start_silos "$((MIB * 4 / 3 + 256))M"

port=$(free_port) starts=0
start_server() {
    starts=$((starts + 1))
    "$KVS" --machines "$directory/machines.csv" --copies 2 --memory "$MEMORY" --port "$port" > "$directory/kvs-$starts.log" 2>&1 &
    server=$!
    pids+=("$server")
    wait_for "$directory/kvs-$starts.log" "serves at" "$server"
}
start_server
cli=(redis-cli -p "$port")
say "rum-kvs serves at port $port with $MEMORY of memory for data, two copies of each page in the silos."

# A value tells its key, so that a mix-up shows.
values() {
    awk -v keys="$KEYS" -v bytes="$BYTES" -v form="$1" -v batch="$BATCH" 'BEGIN {
        for (k = 0; k < keys; k++) {
            if (form == "ask") { printf "%s value:%012d%s", k % batch ? "" : "MGET", k, k % batch == batch - 1 ? "\n" : " "; continue }
            value = sprintf("%012d ", k * 7919 % 1000003 + k); while (length(value) < bytes) value = value value
            value = substr(value, 1, bytes)
            if (form == "load") printf "*3\r\n$3\r\nSET\r\n$18\r\nvalue:%012d\r\n$%d\r\n%s\r\n", k, bytes, value
            else print value
        }
    }'
}

begun=$(now)
values load | "${cli[@]}" --pipe | tail -1
load=$(seconds "$begun")
say "Stored $KEYS values, $MIB MiB, in $load s."

rate() { "$@" 2> /dev/null | tail -1 | awk -F'","' '{ printf "%d per second, p50 %s ms", $2, $5 }'; }
bench=(redis-benchmark -p "$port" -c 16 --csv)
cold=$(rate "${bench[@]}" -n 100000 -r "$KEYS" GET value:__rand_int__)
set_rate=$(rate "${bench[@]}" -n 100000 -r 10000 -d "$BYTES" -t set)
say "redis-benchmark: GET of all values at random: $cold; SET: $set_rate."

# Under load: the silo takes half of the first copies along, the server all that was in its memory.
"${cli[@]}" WAIT 0 0 > /dev/null
"${bench[@]}" -n 10000000 -r 10000 -d "$BYTES" -t set > /dev/null 2>&1 &
pids+=($!)
sleep 1
end_now "${pids[2]}"
say "Killed a silo, under load."
sleep 1
memory=$(awk '/RssAnon/ { printf "%d MiB", $2 / 1024 }' "/proc/$server/status")
end_now "$server"
say "Killed the server, under load."
begun=$(now)
start_server
recovery=$(seconds "$begun")
say "Started it again: it serves after $recovery s."

begun=$(now)
values ask | "${cli[@]}" > "$directory/got" &
pids+=($!)
wait $!
verify=$(seconds "$begun")
wrong=$(values expect | cmp -l - "$directory/got" 2>&1 | wc -l)

cat << END

  values stored and compared     $KEYS of $BYTES bytes, $MIB MiB
  bytes that differ              $wrong
  the server's memory for data   $MEMORY ($memory of this machine in all)
  stored in                      $load s
  GET at random                  $cold
  SET                            $set_rate
  back after the kill            $recovery s
  all read and compared in       $verify s

END
[ "$wrong" = 0 ] && say "Every value is correct." || { say "WRONG VALUES."; exit 1; }
