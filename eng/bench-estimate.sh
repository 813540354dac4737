#!/bin/bash
# Runs each program of bench/Suite/BesideSwap/Workload.cs with half of its peak memory, and then with the two limits that
# rum run --stats suggests. Each waiting time is the median of REPEATS=3 runs.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=eng/demo-silos.sh
. eng/demo-silos.sh
start_silos 1G
export RUM_MACHINES=$directory/machines.csv RUM_TRANSPORT=udp
workloads=$PWD/bench/workloads
cd "$directory"

group=/sys/fs/cgroup/memory$(awk -F: '$2 == "memory" { print $3 }' /proc/self/cgroup)/rum-estimate-$$
if mkdir "$group" 2> /dev/null; then
    trap 'finish; rmdir "$group"' EXIT
    say "The limit is a cgroup's."
else
    group=
    say "No cgroup v1 can be made here, so the limit is --memory."
fi

# limited BYTES COMMAND...: leaves report.json.
limited() (
    local limit=(--memory "$1")
    if [ -n "$group" ]; then
        limit=()
        echo "$1" > "$group/memory.limit_in_bytes"
        echo $BASHPID > "$group/cgroup.procs"
    fi
    exec "$RUM" run --require --report report.json "${limit[@]}" -- "${@:2}" > /dev/null
)
figure() { grep -oP "\"$1\":\K[\d.]+" report.json; }
median() { sort -g | awk '{ all[NR] = $1 } END { print all[int((NR + 1) / 2)] }'; }

# waiting BYTES COMMAND...: prints the seconds, and leaves the suggested limits of each run in two files.
waiting() {
    rm -f halving fitting
    for _ in $(seq "${REPEATS:-3}"); do
        limited "$@"
        figure half_wait_limit_bytes >> halving
        figure no_paging_limit_bytes >> fitting
        figure waited_seconds
    done | median
}

# The largest resident size of any process of the command, without RUM.
peak_bytes() {
    /usr/bin/python3 -c 'import resource, subprocess, sys
subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL, check=True)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss << 10)' "$@"
}

# compare NAME COMMAND...
compare() {
    [[ " ${PROGRAMS:-$1} " == *" $1 "* ]] || return 0
    local peak before halving fitting after
    sh "$workloads/prepare.sh" "$1"
    peak=$(peak_bytes "${@:2}")
    before=$(waiting $((peak / 2)) "${@:2}")
    halving=$(median < halving) fitting=$(median < fitting)
    after=$(waiting "$halving" "${@:2}")
    limited "$fitting" "${@:2}"
    awk '{ printf "%-9s | %3d | %5.2f | %3d | %5.2f | %.2f | %3d | %.2f | %d\n", $1, $2 / 2 ^ 20, $3, $4 / 2 ^ 20, $5, $5 / $3, $6 / 2 ^ 20, $6 / $2, $7 }' \
        <<< "$1 $peak $before $halving $after $fitting $(figure evictions)"
}

echo "program | peak MiB | waited s at half | first limit MiB | waited s | ratio | second limit MiB | of the peak | evictions"
compare graph ./graph
compare dataframe /usr/bin/python3 dataframe.py
compare sql sqlite3 :memory: ".read orders.sql"
compare threads ./threads
compare compiler g++ -std=c++20 -g -S -o - -frandom-seed=1 report.cpp
compare jvm java -Xmx512m -XX:+UseG1GC -cp . Sessions
compare sort sort -S 600M lines.txt
