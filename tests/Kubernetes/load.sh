# shellcheck shell=bash disable=SC2154 # run.sh and the other files that it reads set the variables
# The load that runs through the scenarios, program.c in a pod and kvs_client.py, and the verdict on their logs.

# program_manifest NODE IMAGE: prints the manual's pod, with the program in it.
program_manifest() {
    manual_blocks yaml | sed "s|YOUR_IMAGE|$2|" | kubectl patch --local -o json -f - -p "spec: {
        nodeName: $1, terminationGracePeriodSeconds: 0,
        containers: [{name: program, command: [/test/program, '${BALLAST_MIB:-0}'], env: [{name: RUM_CACHE, value: 4M}],
            volumeMounts: [{name: test, mountPath: /test}]}],
        volumes: [{name: test, configMap: {name: program, defaultMode: 0555}}]}"
}

# start_program [IMAGE]: runs the program on the node of rum-kvs. Sets load_node.
start_program() {
    load_node=$(kubectl get pod -l app.kubernetes.io/name=rum-kvs -o jsonpath='{.items[0].spec.nodeName}')
    program_manifest "$load_node" "${1:-$image}" | kubectl create -f -
}

# start_load [IMAGE]
start_load() {
    kubectl create configmap program --from-file="$place/program"
    start_program "${1:-}"
    start_kvs_client
    wait_for_rounds
}

start_kvs_client() {
    REDISCLI_AUTH=$(kubectl get secret rum-kvs -o jsonpath='{.data.password}' | base64 -d) \
        inside python3 "$root/tests/Kubernetes/kvs_client.py" \
        "$(kubectl get service rum-kvs -o jsonpath='{.spec.clusterIP}')" >> "$logs/${PWD##*/}-kvs-client.log" 2>&1 3>&- &
    kvs_client=$!
}

stop_kvs_client() { [ -z "${kvs_client:-}" ] || kill "$kvs_client"; kvs_client=; }

log_of() { if [ "$1" = kvs ]; then cat "$logs/${PWD##*/}-kvs-client.log"; else kubectl logs program; fi; }

rounds_of() { log_of "$1" 2> /dev/null | grep -c '^round' || true; }

has_rounds() { [ "$(rounds_of "$1")" -ge "$2" ]; }

last_round() { log_of "$1" | awk '/^round/ { round = $2 } END { print round }'; }

# The second round from now has verified all that was written until now.
wait_for_rounds() {
    local who
    for who in program kvs; do within 180 "further rounds of $who" has_rounds $who $(($(rounds_of $who) + 2)); done
}

# Begins a measurement.
mark() {
    wait_for_rounds
    program_mark=$(log_of program | wc -l) kvs_mark=$(log_of kvs | wc -l)
    program_life=$(kubectl get pod program -o jsonpath='{.status.containerStatuses[0].containerID}')
}

# Prints the longest stall after a number of lines of a log. Fails on a wrong byte, or if data has gone back.
longest_stall() {
    log_of "$1" | awk -v mark="$2" '
        NR > mark && (/^WRONG/ || /^failed/ || (/^resumed/ && $2 < round)) {
            print "after round " round ": " $0 > "/dev/stderr"
            exit 1
        }
        /^round/ { round = $2; if (NR > mark && $4 > stall) stall = $4 }
        END { print stall + 0 }'
}

# Ends a measurement: nothing was lost since the mark. Sets program_stall, kvs_stall and verdict.
expect_nothing_lost() {
    wait_for_rounds
    [ "$program_life" = "$(kubectl get pod program -o jsonpath='{.status.containerStatuses[0].containerID}')" ] ||
        fail "the program has exited: $(kubectl logs program --previous | tail -n 3)"
    program_stall=$(longest_stall program "$program_mark") || fail "the program has lost data"
    kvs_stall=$(longest_stall kvs "$kvs_mark") || fail "rum-kvs has lost data"
    # shellcheck disable=SC2034 # the scenarios print it
    verdict="nothing lost; longest stall $program_stall ms (program), $kvs_stall ms (rum-kvs)"
}

# report NAME TEXT [PROGRAM-MS KVS-MS]: a stall above its limit fails the run, but the scenario continues.
report() {
    if [ $# -gt 2 ] && { [ "$program_stall" -gt "$3" ] || [ "$kvs_stall" -gt "$4" ]; }; then
        printf '%-24s FAILED  a stall above %s ms (program) or %s ms (rum-kvs): %s\n' "$1" "$3" "$4" "$2" >&3
        touch "$place/stalled"
    else
        result "$1" "$2"
    fi
}

# rum-kvs answers from its own memory, so only a restart shows what the silos hold for it.
restart_kvs() {
    mark
    kubectl rollout restart deployment rum-kvs
    kubectl rollout status deployment rum-kvs --timeout 120s
    within 60 "end of the old rum-kvs" none_terminates
    expect_nothing_lost
}

# expect_resumed WHO ROUND: it has found at least that round in the silos, and every byte was right.
expect_resumed() {
    local found
    found=$(log_of "$1" | awk '/^resumed/ { round = $2 } END { print round + 0 }')
    [ "$found" -ge "$2" ] || fail "$1 found round $found, but the snapshot held round $2"
    if log_of "$1" | grep '^WRONG'; then fail "$1 found wrong data"; fi
}
