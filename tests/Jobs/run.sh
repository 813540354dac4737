#!/bin/bash
# make test-jobs: runs jobs in QEMU guests, with a silo outside of them. Needs root, and runs in a network namespace of
# its own.
#
#   SCENARIOS   default: all. Of guest.sh: mappings references lowering slurm systemd mappings-6.12. Of machine.sh: numa
#               machine-6.1 machine-6.12
set -euo pipefail
cd "$(dirname "$0")/../.."
fail() { echo "FAILED: $*" >&2; exit 1; }

[ "$(id -u)" = 0 ] || fail "it needs root, for its network namespace and tap"
read -ra scenarios <<< "${SCENARIOS:-mappings references lowering slurm systemd mappings-6.12 numa machine-6.1 machine-6.12}"
if [ "${1:-}" != --inside ]; then
    for scenario in "${scenarios[@]}"; do
        case $scenario in
            mappings-6.12 | machine-6.12) tests/Pci/guest.sh --kernel 6.12 ;;
            mappings | references | lowering | slurm | systemd | numa | machine-6.1) tests/Pci/guest.sh ;;
            *) fail "there is no scenario $scenario; the head of $0 lists them" ;;
        esac
    done
    exec unshare --net tests/Jobs/run.sh --inside
fi

place=$(mktemp -d) silo=''
trap '{ kill -9 $silo || true; wait; } 2> /dev/null; rm -rf "$place"' EXIT
gcc -O2 -Wall -Wextra -Werror -o "$place/churn" tests/Rum.Silo/Cluster/Programs/churn.c
compile() { gcc -O2 -D_GNU_SOURCE -o "$place/$1" "tests/Rum.Client/Native/programs/${1%.*}.c" "${@:2}" -lpthread; }
compile mappings.dynamic
compile mappings.direct -DDIRECT
compile mappings.static-direct -DDIRECT -DSTATIC -static
compile references -Iinclude -Lout/lib -lrum

ip link set lo up
ip tuntap add dev tap0 mode tap
ip address add 10.0.0.254/24 dev tap0
ip link set tap0 up
export RUM_MACHINES=$place/machines.csv
echo 10.0.0.254:7400 > "$RUM_MACHINES"

# guest.sh suspends a job for longer than this lease and its grace.
out/bin/rum silo run --machines "$RUM_MACHINES" --self 10.0.0.254:7400 --init --data "$place/data" --memory 2G \
    --security accept --plane static --http off --lease 20s --lease-grace 1s > "$place/silo.log" 2>&1 &
silo=$!
until grep -qs ' under the name ' "$place/silo.log"; do
    [ -e /proc/$silo ] || fail "the silo did not start: $(cat "$place/silo.log")"
    sleep 0.2
done
RUM_KEY_FILE=$place/data/cluster.key out/bin/rum key tenant job > "$place/job.key"

guest() { tests/Pci/guest.sh --bare --seconds 3600 --control tap0,10.0.0.3/24 "$@"; }

# record LANGUAGE COMMAND...
record() {
    echo "${*:2}" > "$place/$1.command"
    env -C "$place" "${@:2}" > "$place/$1.expected"
}

# The memory of a small guest, and of a NUMA node.
mib=192
if [[ ${scenarios[*]} =~ numa|machine ]]; then
    gcc -O2 -o "$place/blocks" tests/Programs/sources/blocks.c
    cp tests/Jobs/blocks.py "$place"
    env -C "$place" sh "$PWD/bench/workloads/prepare.sh" go
    record C ./blocks $((2 * mib))
    record Python /usr/bin/python3 blocks.py $((2 * mib))
    record Go ./records $((2 * mib)) 1 4096
fi

together=()
for scenario in "${scenarios[@]}"; do
    case $scenario in
        mappings-6.12) guest --kernel 6.12 -- tests/Jobs/guest.sh "$place" mappings ;;
        numa) guest --numa --memory $((2 * mib)) -- tests/Jobs/machine.sh "$place" numa ;;
        machine-6.1) guest --cpus 1 --memory $mib -- tests/Jobs/machine.sh "$place" machine ;;
        machine-6.12) guest --kernel 6.12 --cpus 1 --memory $mib -- tests/Jobs/machine.sh "$place" machine ;;
        *) together+=("$scenario") ;;
    esac
done
[ ${#together[@]} = 0 ] || guest -- tests/Jobs/guest.sh "$place" "${together[@]}"
echo "test-jobs: all passed"
