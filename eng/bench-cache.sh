#!/bin/bash
# Records which pages real programs use into artifacts/traces, and replays that in bench/Cache.
# usage: [SCALE=10] eng/bench-cache.sh; that scale is the one of rum-bench --only programs, and takes long.
set -euo pipefail
cd "$(dirname "$0")/.."

. eng/demo-silos.sh
start_silos 1G
scale=${SCALE:-1}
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
    out/bin/bench/peer --protocol redis --port "$port" --op get --keys $((16000 * scale)) --bytes 1000 --pattern zipf \
        --connections 16 --ops $((60000 * scale))
    redis-cli -p "$port" shutdown nosave
    wait $!
    unset 'pids[-1]'
}

# The first five are those of rum-bench --only programs.
seq 0 $((150000 * scale - 1)) |
    awk -v keys=$((1000000 * scale + 3)) '{ print $1 * 7919 % keys, "line", $1 }' > "$directory/lines"
record sqlite3 "$RUM" run --require --at-least 2K -- sqlite3 -cmd ".parameter set \$rows $((100000 * scale))" :memory: \
    < bench/workloads/rows.sql
LC_ALL=C record sort "$RUM" run --require -- sort --parallel=1 -S 256M "$directory/lines"
record lua.trees out/bin/rum-lua -e "SCALE = $scale" bench/workloads/trees.lua
record lua.strings out/bin/rum-lua -e "SCALE = $scale" bench/workloads/strings.lua
record redis.zipf redis
record gcc "$RUM" run --mmap -- sh tests/Rum.Client/Native/scripts/gcc.sh 60
record python3 "$RUM" run --mmap -- sh tests/Rum.Client/Native/scripts/python3.sh 8000
record xz "$RUM" run --at-least 64K -- sh tests/Rum.Client/Native/scripts/xz.sh 100000
record dotnet out/bin/hash_table 60000

dotnet run --project bench/Cache -c "${CONFIGURATION:-Release}" --no-build -- $traces/*
