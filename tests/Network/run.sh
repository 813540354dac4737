#!/bin/bash
# make test-network: real programs on full links and on overloaded silos. Needs root and an idle machine, and runs in a
# network namespace of its own.
#
#   SCENARIOS   default: overload links
#   MEGABITS    the speeds of links; default: 20 200 1000
set -euo pipefail
cd "$(dirname "$0")/../.."
[ "$(id -u)" = 0 ] || { echo "FAILED: it needs root, for network namespaces and cgroups" >&2; exit 1; }
[ "${1:-}" = --inside ] || exec unshare --net tests/Network/run.sh --inside
# shellcheck source=tests/Network/rig.sh
. tests/Network/rig.sh

upsets() { grep -hE "the council's leader (at|after)|is marked dead" "$place"/silo*.log; }

overload() {
    start_silos 3 3
    local before since=$SECONDS
    before=$(upsets)
    for silo in "${silos[@]}"; do limit_cpu "$silo" 10; done
    start_programs 24 write
    await 900 "24 writers finish three passes" all_have_done 6144
    stop_programs
    [ "$(upsets)" = "$before" ] || fail "the council was upset: $(upsets)"
    echo "overload: 24 writers finished in $((SECONDS - since)) s, with one leader and no silo marked dead"
}

carried() { tc -s qdisc show dev "$1" | awk '/Sent/ { print $2 }'; }

# measure PORT MEGABITS: how busy the port is, how much of that is new pages, and the least share of a program.
measure() {
    local bytes since before
    sleep $(($2 < 100 ? 10 : 3))
    bytes=$(carried "$1") before=$(counts) since=$EPOCHREALTIME
    sleep $(($2 < 100 ? 20 : 5))
    paste <(counts) - <<< "$before" | awk -v bytes=$(($(carried "$1") - bytes)) -v rate="$2" -v since="$since" \
        -v now="$EPOCHREALTIME" '
        { pages = $2 - $4; all += pages; if (NR == 1 || pages < least) least = pages }
        END {
            busy = bytes * 8 / rate / 1e6 / (now - since); useful = all * 4096 / bytes; share = least * NR / (all + 1)
            printf "%3.0f%% | %3.0f%% | %.2f", 100 * busy, 100 * useful, share
            exit useful < 0.7 || busy >= 0.9 && share < 0.25
        }'
}

# tcp MEGABITS STREAMS: what arrives as a share of the link, and the least share of a stream.
tcp() {
    "${at_silos[@]}" iperf3 --server --one-off --forceflush > "$place/tcp.log" 2>&1 &
    programs=($!)
    await 10 "iperf3 listens" grep -q listening "$place/tcp.log"
    "${at_programs[@]}" iperf3 --client 10.1.0.1 --parallel "$2" --time 5 --json \
        | jq -r '[.end.streams[].receiver.bits_per_second] | "\(add) \(min * length / add)"' \
        | awk -v rate="$1" '{ printf "%3.0f%% | %.2f", $1 / rate / 1e4, $2 }'
    stop "${programs[@]}"
}

shape() { tc qdisc replace dev "$1" root tbf rate "$2mbit" burst 64k limit "$3k"; }

# cells PROGRAMS SILOS. The programs keep running while the link changes.
cells() {
    local links=() link result
    local -A baseline
    for rate in ${MEGABITS:-20 200 1000}; do links+=("$rate 64" "$rate 16384"); done
    for link in "${links[@]}"; do
        shape write "${link% *}" "${link#* }"
        baseline[$link]=$(tcp "${link% *}" "$1")
        tc qdisc delete dev write root
    done
    start_silos "$2" 1
    for traffic in write read; do
        start_programs "$1" "$traffic"
        await 300 "the programs fill their memory" all_have_done 4096
        for link in "${links[@]}"; do
            shape "$traffic" "${link% *}" "${link#* }"
            result=$(measure "$traffic" "${link% *}") || missed=$((missed + 1))
            printf '%4s | %5s | %2s | %s | %-5s | %s | %s\n' \
                "${link% *}" "${link#* }" "$1" "$2" "$traffic" "$result" "${baseline[$link]}"
        done
        stop_programs
        tc qdisc delete dev "$traffic" root
    done
}

links() {
    local missed=0
    echo "Mbit/s | queue KiB | programs | silos | traffic | busy | new pages | least share | TCP: data | least share"
    cells 4 1
    cells 24 3
    [ $missed = 0 ] || fail "$missed cells have less than 70% of new pages, or a share below 0.25"
}

start_rig
for scenario in ${SCENARIOS:-overload links}; do
    case $scenario in
        overload) overload ;;
        links) links ;;
        *) fail "the scenarios are overload and links, not $scenario" ;;
    esac
done
echo "test-network: all passed"
