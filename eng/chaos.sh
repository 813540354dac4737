#!/bin/bash
# make chaos: silos and programs as real processes, and faults for a bounded time. SECONDS_MAX=60 SEED=n. The last lines are the result.
# Then power cuts for the same time, on loop devices; ONLY=power runs just those.
# Then drains, replaced and dead machines, damaged and failing disks, and orderly stops; ONLY=disks runs just those.
# Then jobs of rum run, which also meet outages and suspensions; ONLY=jobs runs just those.
# Then silos in cgroups beside programs that need their memory, for about five minutes; ONLY=memory runs just those.
# PLANE=static: without Orleans.
# BUSY=yes: no faults, but every CPU computes beside them, and nobody may be missed.
# In a network of its own where that is permitted, so that silos can be cut off; else on the loopback, without partitions.
set -uo pipefail
cd "$(dirname "$0")/.." || exit

log=$PWD/${CHAOS_LOG:-artifacts/test/chaos.log}
mkdir -p "$(dirname "$log")"
: > "$log"
# The clusters are new, so with auto they run Orleans.
export RUM_TEST_PLANE=${PLANE:-auto}
export RUM_CHAOS_SECONDS=${SECONDS_MAX:-60} RUM_CHAOS_SEED=${SEED:-} RUM_CHAOS_LOG=$log RUM_CHAOS_BUSY=${BUSY:-}
tests=(dotnet artifacts/bin/Rum.Cluster.Tests/release/Rum.Cluster.Tests.dll)
tail -f "$log" & follows=$!
trap 'kill "$follows" 2> /dev/null' EXIT

# run OPTION...: the tests that the options select.
run() {
    if command -v nft > /dev/null && unshare -n true 2> /dev/null; then
        RUM_CHAOS_NETWORK=own unshare -n -m bash -c '
            ip link set lo up && nft add table inet chaos && nft add chain inet chaos input "{ type filter hook input priority 0; }" && exec "$@"' chaos "${tests[@]}" "$@"
    else
        "${tests[@]}" "$@"
    fi > "$log.tests" 2>&1
}

power_cuts() {
    if unshare -m losetup --find > /dev/null 2>&1; then
        run -method '*PowerCutTests.Nothing_*' -explicit only
    else
        echo "power cuts were not tested: they need root and loop devices" >> "$log"
    fi
}

disk_faults() { run -method '*PowerCutTests.Snapshots_*' -explicit only; }
job_faults() { "${tests[@]}" -method '*ChaosTests.Jobs_*' -explicit only > "$log.tests" 2>&1; }
memory_pressure() { "${tests[@]}" -method '*ChaosTests.Silos_give_*' -explicit only > "$log.tests" 2>&1; }

case ${ONLY:-} in
    jobs) job_faults ;;
    memory) memory_pressure ;;
    power) power_cuts ;;
    disks) disk_faults ;;
    *) run -class '*.ChaosTests' && { [ -n "${BUSY:-}" ] || { power_cuts && disk_faults && job_faults && memory_pressure; }; } ;;
esac
code=$?
kill "$follows" 2> /dev/null
wait "$follows" 2> /dev/null
[ "$code" -eq 0 ] || { cat "$log.tests"; exit "$code"; }
grep -E '^(faults=|disk_faults=|busy_|power.cuts)|memory_pressure=' "$log"
