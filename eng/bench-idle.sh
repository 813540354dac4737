#!/bin/bash
# The CPU time that idle programs cost the silos of this build and of another, which run side by side.
# usage: eng/bench-idle.sh OTHER_OUT [PROGRAMS=300] [SILOS=3] [WARM_SECONDS=70] [MEASURED_SECONDS=40]
set -euo pipefail
other=$(realpath "${1:?name the out directory of the other build}")
programs=${2:-300} count=${3:-3} warm=${4:-70} measured=${5:-40}
cd "$(dirname "$0")/.."
# shellcheck source=eng/demo-silos.sh
. eng/demo-silos.sh
declare -A out=([other]=$other [this]=$PWD/out) pid_of before spent

start_cluster() {
    local at=$directory/$1 i first=(--init) ports=()
    mkdir "$at"
    cc -Iinclude bench/Idle/idle.c -o "$at/idle" -L"${out[$1]}/lib" -Wl,-rpath,"${out[$1]}/lib" -lrum
    for ((i = 0; i < count; i++)); do ports+=("$(free_port)"); done
    printf '127.0.0.1:%s\n' "${ports[@]}" > "$at/machines.csv"
    for ((i = 0; i < count; i++)); do
        "${out[$1]}/bin/rum" silo run --machines "$at/machines.csv" --self "127.0.0.1:${ports[i]}" --memory 1G \
            --transport udp --security none --data "$at/data-$i" "${first[@]}" > "$at/$i.log" 2>&1 &
        pids+=($!)
        pid_of[$1$i]=$! first=()
        wait_for "$at/$i.log" "Orleans has joined" $!
    done
}

ticks() { sed 's/.*) //' "/proc/$1/stat" | awk '{ print $12 + $13 }'; }

# The value of a silo's metric.
metric() {
    local address
    address=$(sed -n "$(($2 + 1))p" "$directory/$1/machines.csv")
    curl -fsS "http://127.0.0.1:$((${address#*:} + 80))/metrics" | awk -v name="$3" '$1 == name { print $2 }'
}

elections() { cat "$directory"/*/*.log | grep -c "became the council's leader"; }

for build in other this; do start_cluster $build; done
mkfifo "$directory/ready"
exec 4<> "$directory/ready"
say "Starting $programs programs on each of two clusters of $count silos."
for ((i = 0; i < programs; i++)); do
    for build in other this; do
        RUM_MACHINES=$directory/$build/machines.csv RUM_CACHE=4M "$directory/$build/idle" >&4 &
        pids+=($!)
    done
    # At most eight start at a time.
    ((i < 3)) || { read -rt 60 -u 4 && read -rt 60 -u 4; } || { say "A program did not start." >&2; exit 1; }
    sleep 0.03 # Spreads their heartbeats.
done
say "Warming up for $warm s, then measuring for $measured s."
sleep "$warm"
elected=$(elections)
for silo in "${!pid_of[@]}"; do before[$silo]=$(ticks "${pid_of[$silo]}"); done
sleep "$measured"
for silo in "${!pid_of[@]}"; do spent[$silo]=$(($(ticks "${pid_of[$silo]}") - ${before[$silo]})); done
[ "$elected" = "$(elections)" ] || { say "A leader changed. Run it again on a quieter machine." >&2; exit 1; }

figures=()
for build in other this; do
    leader='' cluster=0
    for ((i = 0; i < count; i++)); do
        cluster=$((cluster + ${spent[$build$i]}))
        # Only the leader exports it.
        [ "$(metric $build $i rum_cluster_sessions)" != "$programs" ] || leader=${spent[$build$i]}
    done
    [ -n "$leader" ] || { say "The cluster of ${out[$build]} does not have $programs sessions." >&2; exit 1; }
    figures+=("$leader" "$cluster")
done
awk -v hz="$(getconf CLK_TCK)" '{
    printf "%-12s %8s %8s %8s\n", "CPU seconds", "other", "this", "ratio"
    printf "%-12s %8.2f %8.2f %8.2f\n", "leader", $1 / hz, $3 / hz, $3 / $1
    printf "%-12s %8.2f %8.2f %8.2f\n", "cluster", $2 / hz, $4 / hz, $4 / $2
}' <<< "${figures[*]}"
