#!/bin/bash
# The CPU time for a page in RUM's busiest thread of a job whose eight threads scan 1 GiB with half of it local: in this
# build with four workers, and in another build. Needs root, for a virtual link with an MTU of 1,500.
# usage: eng/bench-workers.sh OTHER_OUT
set -euo pipefail
other=$(realpath "${1:?name the out directory of the other build}")
cd "$(dirname "$0")/.."
[ "${2:-}" = --inside ] || exec unshare --net eng/bench-workers.sh "$other" --inside
# shellcheck source=eng/demo-silos.sh
. eng/demo-silos.sh
declare -A out=([other]=$other [this]=$PWD/out) port=([other]=7400 [this]=7500)

unshare --net sh -c 'echo ready; exec sleep infinity' > "$directory/holder.log" &
holder=$!
pids+=("$holder")
wait_for "$directory/holder.log" ready "$holder"
at_job=(nsenter --net="/proc/$holder/ns/net")
ip link add silo type veth peer name job netns "$holder"
ip -batch - <<< $'link set lo up\naddress add 10.1.0.1/24 dev silo\nlink set silo up'
"${at_job[@]}" ip -batch - <<< $'address add 10.1.0.2/24 dev job\nlink set job up'

cc -O2 -pthread bench/Workers/scan.c -o "$directory/scan"
export RUM_KEY_FILE=$directory/cluster.key
"$RUM" key init "$RUM_KEY_FILE" > /dev/null
for build in other this; do
    echo "10.1.0.1:${port[$build]}" > "$directory/$build.csv"
    "${out[$build]}/bin/rum" silo run --machines "$directory/$build.csv" --self "10.1.0.1:${port[$build]}" --init \
        --data "$directory/$build" --key-file "$RUM_KEY_FILE" --memory 3G --transport udp > "$directory/$build.log" 2>&1 &
    pids+=($!)
    wait_for "$directory/$build.log" "Orleans has joined" $!
done

for _ in 1 2 3; do
    for build in other this; do
        RUM_MACHINES=$directory/$build.csv RUM_RUN_WORKERS=4 "${at_job[@]}" \
            "${out[$build]}/bin/rum" run --require --cache 512M -- "$directory/scan" >> "$directory/$build.times"
    done
done
median() { cut -d' ' -f"$2" "$directory/$1.times" | sort -n | sed -n 2p; }
awk '{
    printf "%-16s %8s %8s %8s\n", "us for a page", "other", "this", "ratio"
    printf "%-16s %8.2f %8.2f %8.2f\n", "busiest thread", $1, $2, $2 / $1
    printf "%-16s %8.2f %8.2f %8.2f\n", "all threads", $3, $4, $4 / $3
}' <<< "$(median other 1) $(median this 1) $(median other 2) $(median this 2)"
