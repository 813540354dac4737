#!/bin/bash
# Runs each program of bench/Suite/BesideSwap/Workload.cs with a cache of 40% of its peak memory, and compares the faults
# that rum run --stats estimates for 1.5 and 2 times that cache with those of real runs.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=eng/demo-silos.sh
. eng/demo-silos.sh
start_silos 1G
export RUM_MACHINES=$directory/machines.csv RUM_TRANSPORT=udp
workloads=$PWD/bench/workloads
cd "$directory"

# statistics CACHE_MIB COMMAND...
statistics() { { "$RUM" run --require --stats --cache "$1M" -- "${@:2}" > /dev/null; } 2>&1; }
faults() { awk '$1 == "faults" { print $2 }'; }

# compare NAME CACHE_MIB COMMAND...
compare() {
    [[ " ${PROGRAMS:-$1} " == *" $1 "* ]] || return 0
    local first estimates real step
    sh "$workloads/prepare.sh" "$1"
    first=$(statistics "${@:2}")
    mapfile -t estimates < <(grep -oP 'about \K[\d,]+' <<< "$first" | tr -d ,)
    printf '%-9s | %3s | %7s' "$1" "$2" "$(faults <<< "$first")"
    for step in 0 1; do
        real=$(statistics $(($2 * (3 + step) / 2)) "${@:3}" | faults)
        awk '{ printf " | %7d | %7d | %.2f", $1, $2, $1 / $2 }' <<< "${estimates[step]} $real"
    done
    echo
}

echo "program | cache MiB | faults | 1.5 times: estimate | real | ratio | twice: estimate | real | ratio"
compare graph 166 ./graph
compare dataframe 194 /usr/bin/python3 dataframe.py
compare sql 190 sqlite3 :memory: ".read orders.sql"
compare threads 180 ./threads
compare compiler 170 g++ -std=c++20 -g -S -o - -frandom-seed=1 report.cpp
compare jvm 204 java -Xmx512m -XX:+UseG1GC -cp . Sessions
compare sort 176 sort -S 600M lines.txt
