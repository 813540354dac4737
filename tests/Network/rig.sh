# shellcheck shell=bash
# Two machines at a switch, one with silos and one with programs. The caller has a network namespace of its own.
place=$(mktemp -d) machines=() silos=() programs=() groups=()
export RUM_MACHINES=$place/machines.csv RUM_KEY_FILE=$place/data1/cluster.key RUM_TRANSPORT=udp RUM_CACHE=4M

fail() {
    tail -n 8 "$place"/*.log >&2 || true
    echo "FAILED: $*" >&2
    exit 1
}

stop() { [ $# = 0 ] || { kill -9 "$@" || true; wait "$@" || true; } 2> /dev/null; }

clean_up() {
    stop "${programs[@]}" "${silos[@]}" "${machines[@]}"
    [ ${#groups[@]} = 0 ] || rmdir "${groups[@]}"
    rm -rf "$place"
}

# await SECONDS WHAT COMMAND...
await() {
    local end=$((SECONDS + $1))
    until "${@:3}"; do
        [ $SECONDS -lt $end ] || fail "not within $1 s: $2"
        sleep 0.5
    done
}

is_apart() { [ "$(readlink "/proc/$1/ns/net")" != "$(readlink /proc/$$/ns/net)" ]; }

# add_machine PORT ADDRESS: its packets travel singly, as on a cable.
add_machine() {
    unshare --net sleep infinity &
    machines+=($!)
    await 10 "a network namespace" is_apart $!
    ip link add "$1" type veth peer name eth0 netns $!
    ip link set "$1" master switch up
    nsenter -t $! -n sh -ec "ip link set lo up; ip address add $2/24 dev eth0; ip link set eth0 gso_max_segs 1 up"
}

# Each port is named after the traffic that it carries to its machine.
start_rig() {
    trap clean_up EXIT
    gcc -O2 -Wall -Wextra -Werror -o "$place/load" tests/Network/load.c -Iout/include -Lout/lib \
        -Wl,-rpath,"$PWD/out/lib" -lrum
    ip link add switch up type bridge
    add_machine write 10.1.0.1
    add_machine read 10.1.0.9
    at_silos=(nsenter -t "${machines[0]}" -n) at_programs=(nsenter -t "${machines[1]}" -n)
}

status_has() { grep -q "$1" <<< "$("${at_programs[@]}" out/bin/rum status 2>&1)"; }

# start_silos COUNT COPIES
start_silos() {
    stop "${silos[@]}"
    silos=()
    rm -rf "$place"/data* "$place"/*.log
    seq -f '10.1.0.1:7%g00' "$1" > "$RUM_MACHINES"
    out/bin/rum cluster init --data "$place/data1" --copies "$2" > /dev/null
    for i in $(seq "$1"); do
        "${at_silos[@]}" out/bin/rum silo run --machines "$RUM_MACHINES" --self "10.1.0.1:7${i}00" --memory 2G \
            --key-file "$RUM_KEY_FILE" --data "$place/data$i" > "$place/silo$i.log" 2>&1 &
        silos+=($!)
    done
    for i in $(seq "$1"); do await 180 "silo $i starts" grep -q 'Orleans has joined' "$place/silo$i.log"; done
    [ "$1" = 1 ] || await 60 "the council forms" status_has "council of $1"
}

# start_programs COUNT write|read
start_programs() {
    head -c $((16 * $1)) /dev/zero > "$place/counts"
    for i in $(seq 0 $(($1 - 1))); do
        "${at_programs[@]}" "$place/load" "$2" "$place/counts" "$i" 2>> "$place/programs.log" &
        programs+=($!)
    done
}

check_programs() { for i in "${programs[@]}"; do [ -e "/proc/$i" ] || fail "a program has ended"; done; }

stop_programs() {
    check_programs
    stop "${programs[@]}"
    programs=()
}

counts() { od -v -An -td8 -w16 "$place/counts"; }

all_have_done() { check_programs; counts | awk -v pages="$1" '$1 < pages { exit 1 }'; }

# limit_cpu PROCESS PERCENT, in a cgroup below this one.
limit_cpu() {
    local group
    if [ -d /sys/fs/cgroup/cpu ]; then
        group=/sys/fs/cgroup/cpu$(awk -F: '$2 ~ /(^|,)cpu(,|$)/ { print $3 }' /proc/self/cgroup)/rum-$1
        mkdir "$group" && groups+=("$group")
        echo "${2}000" > "$group/cpu.cfs_quota_us"
    else
        group=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/rum-$1
        mkdir "$group" && groups+=("$group")
        echo "${2}000" > "$group/cpu.max" || fail "the cpu controller is not enabled below this cgroup"
    fi
    echo "$1" > "$group/cgroup.procs"
}
