# What the demonstrations of servers share: three silos, the processes that are killed, times. To be sourced in the repository's root.
RUM=$PWD/out/bin/rum

directory=$(mktemp -d) pids=()
# Only what was started here, each by its id.
finish() {
    # The shell tells of each one's death whenever it notices.
    {
        for pid in "${pids[@]}"; do kill -9 "$pid" || true; done
        wait || true
    } 2> /dev/null
    rm -rf "$directory"
}
trap finish EXIT

free_port() {
    local port
    while port=$(shuf -i 10000-32000 -n 1); do
        (exec 3<> "/dev/tcp/127.0.0.1/$port") 2> /dev/null || (exec 3<> "/dev/tcp/127.0.0.1/$((port + 80))") 2> /dev/null || { echo "$port"; return; }
    done
}
now() { date +%s%N; }
seconds() { awk "BEGIN { printf \"%.1f\", ($(now) - $1) / 1e9 }"; }
say() { printf '%s\n' "$*"; }

# Waits for a word in a log, as long as its process lives.
wait_for() {
    local log=$1 word=$2 pid=$3
    until grep -qs "$word" "$log"; do
        kill -0 "$pid" 2> /dev/null || { cat "$log" >&2; exit 1; }
        sleep 0.05
    done
}

# The shell needn't tell that it is dead.
end_now() { kill -9 "$1"; wait "$1" 2> /dev/null || true; }

# start_silo INDEX MEMORY [OPTION...]. A demo's data need not outlive it.
silos=()
start_silo() {
    local first=()
    [ "$1" != 0 ] || first=(--data "$directory/council" --init --snapshot-every 0s --snapshot-on-stop false)
    "$RUM" silo run --machines "$directory/machines.csv" --self "127.0.0.1:${silos[$1]}" --memory "$2" --hand-over 0s "${first[@]}" "${@:3}" > "$directory/silo-$1.log" 2>&1 &
    pids+=($!)
    wait_for "$directory/silo-$1.log" joined $!
}

# Three of this much memory; their process ids are the first three of pids.
start_silos() {
    for i in 1 2 3; do silos+=("$(free_port)"); done
    printf '127.0.0.1:%s\n' "${silos[@]}" > "$directory/machines.csv"
    for i in 0 1 2; do start_silo $i "$1"; done
    say "Three silos run at 127.0.0.1, ports ${silos[*]}."
}
