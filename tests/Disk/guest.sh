#!/bin/bash
# The guest's part of run.sh. usage: guest.sh SHARED_DIRECTORY SCENARIO...
set -euo pipefail
shared=$1
export RUM_MACHINES=$shared/machines.csv RUM_KEY_FILE=$shared/guest.key RUM_START_TIMEOUT=120s
fail() { echo "FAILED: $*"; dmesg | tail -n 30; exit 1; }

# await WHAT COMMAND...
await() {
    local end=$((SECONDS + 600))
    until "${@:2}"; do
        [ $SECONDS -lt $end ] || fail "$1 did not happen"
        sleep 0.5
    done
}

# Has run.sh carry out a step.
on_host() {
    echo "host: $1"
    await "the host's step $1" test -e "$shared/$1.done"
}

is_serving() {
    [ -e "/proc/$server" ] || fail "the disk's server exited"
    grep -qs Serving /run/serve.log
}

attach() {
    rm -f /run/serve.log
    # A successor waits for the lease of a killed server.
    RUM_LEASE=10s out/bin/rum disk serve files --size 64G --copies 2 > /run/serve.log &
    server=$!
    await "the start of the server" is_serving
    nbd-client -unix /run/rum-disk-files.sock /dev/nbd1 -name files -connections 2 -block-size 4096 > /dev/null
}

detach() {
    nbd-client -d /dev/nbd1 > /dev/null
    kill "$server"
    wait "$server"
}

is_readable() { dd if=/dev/nbd1 of=/dev/null bs=4k count=1 iflag=direct status=none; }

scenario_filesystem() {
    modprobe -a nbd ext4 crc32c_generic
    mkdir /run/files
    attach
    mkfs.ext4 -q /dev/nbd1 256M
    mount /dev/nbd1 /run/files
    cp -r docs /run/files/
    sync /run/files/docs/* /run/files/docs/*/* && sync --file-system /run/files
    kill -9 "$server"
    wait "$server" 2> /dev/null || true
    umount /run/files
    nbd-client -d /dev/nbd1 > /dev/null
    attach
    mount /dev/nbd1 /run/files
    diff -r docs /run/files/docs || fail "the files differ after the kill"
    fstrim /run/files
    echo "ok: ext4 on the kernel's client with two connections survives kill -9 of the server"

    on_host snapshot
    rm -r /run/files/docs
    sync --file-system /run/files
    on_host power-cut
    ! is_readable || fail "the disk is readable after its silos were killed"
    umount /run/files
    detach
    attach
    ! is_readable || fail "the disk is readable after a restart of its server"
    detach
    on_host accept
    attach
    mount /dev/nbd1 /run/files
    diff -r docs /run/files/docs || fail "the files differ from the snapshot"
    umount /run/files
    e2fsck -fn /dev/nbd1 > /dev/null 2>&1 || fail "e2fsck finds errors"
    detach
    echo "ok: after a power cut the disk fails until it is accepted, and then holds the snapshot's file system"
}

is_stopped() {
    [ -e "/proc/$1" ] || fail "the program under memory pressure exited early"
    grep -q '^State:.T' "/proc/$1/status"
}

swapped_mib() { awk '/^\/dev\/rum-swap/ { print int($4 / 1024) }' /proc/swaps; }

scenario_swap() {
    local server program flags
    touch "$shared/swap-begins"
    out/bin/rum swap on --size 192M
    read -r server < /run/rum-swap.pid
    # PF_MEMALLOC_NOIO and PF_LOCAL_THROTTLE.
    while read -r flags; do
        [ $((flags & 0x180000)) = $((0x180000)) ] || fail "a thread of the server is no I/O flusher"
    done < <(sed 's/.*) //' /proc/"$server"/task/*/stat | cut -d ' ' -f 7)
    ! chrt --all-tasks --pid "$server" | grep SCHED_OTHER || fail "a thread of the server has no real-time priority"
    echo "ok: all threads of the server are I/O flushers; $(grep VmRSS "/proc/$server/status" | xargs)"

    # The kernel can free more than MemAvailable says, so the data is well above the spare memory.
    "$shared/pressure" 32 128 &
    program=$!
    await "the first pass" is_stopped $program
    [ "$(swapped_mib)" -ge 48 ] || fail "only $(swapped_mib) MiB were swapped out"
    echo "ok: $(swapped_mib) MiB are swapped out; $(grep MemAvailable /proc/meminfo | xargs)"
    on_host check-secrecy
    on_host kill-silo
    kill -CONT $program
    await "the second pass" is_stopped $program
    grep -q 'VmSwap:\s*0 kB' "/proc/$server/status" || fail "the server itself was swapped out"
    echo "ok: every byte is right after a silo was killed; the server has $(grep VmRSS "/proc/$server/status" | xargs)"

    out/bin/rum swap off
    [ -z "$(swapped_mib)" ] || fail "swap is still on"
    [ ! -e /run/rum-swap.pid ] || fail "the server did not exit"
    kill -CONT $program
    wait $program || fail "the data is wrong after rum swap off"
    echo "ok: every byte is right after rum swap off"
    on_host check-freed
}

# in_group NAME LIMIT COMMAND...
in_group() (
    mkdir "/sys/fs/cgroup/$1"
    echo "$2" > "/sys/fs/cgroup/$1/memory.max"
    echo $BASHPID > "/sys/fs/cgroup/$1/cgroup.procs"
    "${@:3}"
)

pages_read_back() { awk '$1 == "pswpin" { print $2 }' /proc/vmstat; }

# with_half NAME COMMAND...: runs it without a limit and then with half of its peak, and compares the output.
with_half() {
    local expected actual half pages
    expected=$(in_group "$1" max "${@:2}")
    half=$(($(< "/sys/fs/cgroup/$1/memory.peak") / 2)) pages=$(pages_read_back)
    actual=$(in_group "$1-half" $half "${@:2}") || fail "$1 failed with half of its memory"
    pages=$(($(pages_read_back) - pages))
    [[ -n $expected && $actual = "$expected" ]] || fail "$1 printed '$actual' instead of '$expected'"
    [ $pages -gt 1000 ] || fail "$1 read only $pages pages from swap"
    echo "ok: $1 prints $actual with $((half >> 20)) MiB, half of its peak; it read $((pages / 256)) MiB from swap"
}

as_postgres() {
    local directories=(/usr/lib/postgresql/*/bin)
    env -C / LC_ALL=C setpriv --reuid postgres --regid postgres --clear-groups "${directories[-1]}/$1" "${@:2}"
}

# A temporary server, whose table stays in its shared buffers.
query_postgres() {
    as_postgres pg_ctl --silent --wait --timeout 600 -D /run/postgres -l /run/postgres/log start \
        -o "-k /run/postgres -c listen_addresses= -c shared_buffers=128MB -c jit=off -c autovacuum=off"
    as_postgres psql -h /run/postgres -qAt -v ON_ERROR_STOP=1 -c 'begin' \
        -c 'create unlogged table t as select i, repeat(md5(i::text), 50) s from generate_series(1, 40000) i' \
        -c 'select sum(hashtext(s)) from t' -c 'rollback'
    as_postgres pg_ctl --silent --wait --timeout 600 -D /run/postgres stop
}

mount_groups() {
    mountpoint -q /sys/fs/cgroup || mount -t cgroup2 none /sys/fs/cgroup
    echo +memory > /sys/fs/cgroup/cgroup.subtree_control
}

scenario_programs() {
    mount_groups
    out/bin/rum swap on --size 512M
    cp "$shared/heap" /run/heap
    with_half go /run/heap
    with_half static-awk /run/busybox awk 'BEGIN {
        for (i = 0; i < 40000; i++) rows[i] = sprintf("%2000d", i)
        for (i = 0; i < 40000; i++) sum += substr(rows[i], 1990)
        print sum
    }'
    rm /run/heap
    out/bin/rum swap off
}

scenario_postgresql() {
    mount_groups
    out/bin/rum swap on --size 256M
    install -d -o postgres /run/postgres
    as_postgres initdb --no-sync --auth trust /run/postgres > /dev/null
    with_half postgresql query_postgres
    rm -r /run/postgres
    out/bin/rum swap off
}

scenario_crash() {
    local program
    out/bin/rum swap on --size 192M --copies 1 2>&1 | grep 'swap has only one copy' || fail "no warning of one copy"
    { out/bin/rum swap on --size 16M 2>&1 || true; } | grep 'already on' || fail "a second swap was not refused"
    { timeout 300 unshare --mount --pid --fork --mount-proc out/bin/rum silo run --dev 2>&1 || true; } |
        grep 'swaps to RUM' || fail "a silo was not refused"
    echo "ok: one copy gives a warning, and a second swap and a local silo are refused"

    mount_groups
    # shellcheck disable=SC2016 # the inner shell's text
    in_group victim 16M bash -c 'printf -v text %20000000s; echo $$ > /run/victim; kill -STOP $$; : "${text//x}"' &
    program=$!
    await "the start of a program" test -s /run/victim
    await "the stop of the program" is_stopped "$(< /run/victim)"
    kill -9 "$(< /run/rum-swap.pid)"
    kill -CONT "$(< /run/victim)"
    ! wait $program || fail "a program survived the loss of its pages"
    out/bin/rum swap off
    [ -z "$(swapped_mib)" ] || fail "swap is still on"
    echo "ok: after kill -9 of the server a swapped program crashes, and rum swap off cleans up"
}

# Runs the package's unit under a systemd that has no other units.
scenario_unit() {
    local units=/run/units name manager systemctl
    mkdir -p $units /etc/rum
    cp eng/deb/rum-swap.service $units
    for name in sysinit basic shutdown; do printf '[Unit]\nDefaultDependencies=no\n' > $units/$name.target; done
    ln -sf "$PWD/out/bin/rum" /usr/bin/rum
    cp "$RUM_MACHINES" /etc/rum/machines.csv
    { sed 's/--size 4G/--size 64M/' eng/deb/swap.env && env | grep -E '^RUM_(KEY_FILE|START_TIMEOUT)='; } > /etc/rum/swap.env
    mount_groups
    env -i container=test SYSTEMD_UNIT_PATH=$units SYSTEMD_GENERATOR_PATH=/nonexistent \
        unshare --pid --fork --kill-child --mount-proc /lib/systemd/systemd --unit=basic.target &
    await "the start of systemd" test -S /run/systemd/private
    manager=$(< /proc/$!/task/$!/children)
    systemctl=(nsenter --target "${manager% }" --pid --mount systemctl)
    "${systemctl[@]}" start rum-swap || fail "the unit did not start"
    [ -n "$(swapped_mib)" ] || fail "the unit did not turn swap on"
    "${systemctl[@]}" stop rum-swap
    [[ -z $(swapped_mib) && ! -e /dev/rum-swap ]] || fail "the unit did not turn swap off"
    [ "$("${systemctl[@]}" show --value -p Result rum-swap)" = success ] || fail "the unit failed"
    { kill -9 $! && wait $!; } 2> /dev/null || true
    echo "ok: systemctl start and stop turn swap on and off"
}

for scenario in "${@:2}"; do "scenario_$scenario"; done
