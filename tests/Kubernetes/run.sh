#!/bin/bash
# make test-kubernetes: runs the commands of docs/operating/kubernetes.md and the Job of docs/using/jobs.md on rig.sh,
# and prints a line for each result.
#
#   SCENARIOS   some of: install cached_dns volumes restart scale capacity upgrade power ipv6 job pod_security bare_metal
#               (default: all)
#   INSTALLS    how often install and cached_dns install with each tool (default 5)
#
# The logs are in artifacts/kubernetes-logs.
set -euo pipefail
cd "$(dirname "$0")/../.."
root=$PWD rig=$PWD/tests/Kubernetes/rig.sh all_logs=$PWD/artifacts/kubernetes-logs
released=$PWD/artifacts/released/f305667e-kubernetes image=localhost/rum:$(eng/version.sh)
INSTALLS=${INSTALLS:-5}
all="install cached_dns volumes restart scale capacity upgrade power ipv6 job pod_security bare_metal"
read -ra scenarios <<< "${SCENARIOS:-$all}"
. tests/Kubernetes/cluster.sh
. tests/Kubernetes/load.sh
. tests/Kubernetes/installs.sh
. tests/Kubernetes/operations.sh
. tests/Kubernetes/job.sh
. tests/Kubernetes/confined.sh
. tests/Kubernetes/bare-metal.sh

for scenario in "${scenarios[@]}"; do
    declare -F "scenario_$scenario" > /dev/null || fail "there is no scenario $scenario; $0 lists them"
done
[[ $INSTALLS =~ ^([1-9]|10)$ ]] || fail "INSTALLS must be from 1 to 10"

# Builds the image and the chart of release f305667e, once.
build_release() {
    [ ! -e "$released/rum-0.4.0.tgz" ] || return 0
    echo "Building release f305667e into $released"
    mkdir -p "$place/release" "$released"
    git archive f305667e | tar -x -C "$place/release"
    PATH=$K8S_TOOLS/bin:$PATH make -C "$place/release" image helm > "$all_logs/release.log" 2>&1 ||
        fail "release f305667e does not build; see $all_logs/release.log"
    mv "$place"/release/out/packages/{rum_0.4.0_image.tar,rum-0.4.0.tgz} "$released/"
}

# Each scenario gets a Kubernetes of its own, so that one failure does not cause the next.
run() {
    local images=("$root/out/packages/rum_${image##*:}_image.tar")
    [ "$1" != upgrade ] || images+=("$released/rum_0.4.0_image.tar")
    [ "$1" != job ] || { build_job_image; images+=("$place/debian.tar"); }
    [ "$1" != bare_metal ] || export K8S_DPDK=yes
    K8S_FAMILY=$([ "$1" = ipv6 ] && echo 6 || echo 4) "$rig" up "${images[@]}"
    eval "$("$rig" env)"
    trap 'code=$?; stop_kvs_client; [ $code = 0 ] && [ ! -e "$place/stalled" ] || dump' EXIT
    "scenario_$1"
}

place=$(mktemp -d -p /var/tmp)
export K8S_STATE=$place/rig K8S_TOOLS=$root/artifacts/kubernetes PATH=$root/out/bin:$PATH
trap '"$rig" down && rm -rf --one-file-system "$place"' EXIT
mkdir -p "$all_logs"
[[ " ${scenarios[*]} " != *" upgrade "* ]] || build_release
eng/helm.sh > /dev/null
gcc -O2 -Wall -Werror -Iinclude -o "$place/program" tests/Kubernetes/program.c -Lout/lib -lrum

failures=0
for scenario in "${scenarios[@]}"; do
    logs=$all_logs/$scenario
    rm -rf "$logs"
    mkdir "$logs"
    # Not in a condition, where the shell would ignore -e.
    set +e
    (set -eE; trap 'echo "failed: $BASH_COMMAND" >&2' ERR; run "$scenario") 3>&1 > "$logs/run.log" 2>&1
    code=$?
    set -e
    if [ $code != 0 ]; then
        printf '%-24s FAILED  %s; see %s\n' "$scenario" "$(grep -m 1 '^failed' "$logs/run.log")" "$logs"
        cp -r "$K8S_STATE/log" "$logs/rig" || true
    fi
    if [ $code != 0 ] || [ -e "$place/stalled" ]; then failures=$((failures + 1)); fi
    rm -f "$place/stalled"
    "$rig" down
done
echo "$((${#scenarios[@]} - failures)) of ${#scenarios[@]} scenarios passed in $((SECONDS / 60)) min $((SECONDS % 60)) s"
[ $failures = 0 ]
