#!/bin/bash
# Records which pages real programs use into artifacts/traces, and replays that in bench/Cache. usage: eng/bench-cache.sh
set -euo pipefail
cd "$(dirname "$0")/.."

. eng/demo-silos.sh
start_silos 1G
traces=artifacts/traces
mkdir -p $traces

# The cache is so small that nearly every use of a page is a fault. Of a program's processes the busiest counts.
record() { # name, command
    local name=$1
    shift
    say "Recording $name ..."
    RUM_MACHINES=$directory/machines.csv RUM_CACHE=256K RUM_PAGE_TRACE=$directory/$name "$@" > /dev/null
    mv "$(ls -S "$directory/$name".[0-9]* | sed -n 1p)" "$traces/$name"
}

redis() {
    local port
    port=$(free_port)
    "$RUM" run --require --mmap -- redis-server --bind 127.0.0.1 --port "$port" --save '' > "$directory/redis.log" &
    pids+=($!)
    wait_for "$directory/redis.log" "Ready to accept" $!
    out/bin/bench/peer --protocol redis --port "$port" --op get --keys 16000 --bytes 1000 --pattern zipf --connections 16 --ops 60000
    redis-cli -p "$port" shutdown nosave
    wait $!
    unset 'pids[-1]'
}

# The first five are those of rum bench --only programs.
seq 0 149999 | awk '{ print $1 * 7919 % 1000003, "line", $1 }' > "$directory/lines"
record sqlite3 "$RUM" run --require --at-least 2K -- sqlite3 :memory: < bench/programs/rows.sql
LC_ALL=C record sort "$RUM" run --require -- sort --parallel=1 -S 1G "$directory/lines"
record lua.trees out/bin/rum-lua bench/programs/trees.lua
record lua.strings out/bin/rum-lua bench/programs/strings.lua
record redis.zipf redis
record gcc "$RUM" run --mmap -- sh tests/Native/scripts/gcc.sh 60
record python3 "$RUM" run --mmap -- sh tests/Native/scripts/python3.sh 8000
record xz "$RUM" run --at-least 64K -- sh tests/Native/scripts/xz.sh 100000
record dotnet out/bin/hash_table 60000

dotnet run --project bench/Cache -c "${CONFIGURATION:-Release}" --no-build -- $traces/*
