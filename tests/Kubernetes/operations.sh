# shellcheck shell=bash disable=SC2154 # run.sh and the other files that it reads set the variables
# Scenarios on a cluster under load.

STALL_MS_MAX=3000

# start_cluster NAMESPACE [MORE-VALUES]
start_cluster() {
    enter_namespace "$1"
    install_chart "kvs=true${2:+,$2}"
    wait_whole 3
    wait_orleans 3
    start_load
}

# Ends a step after which that many silos run: step NAME SILOS [strict]. A strict step must not stall.
step() {
    wait_whole "$2"
    wait_orleans "$2"
    expect_nothing_lost
    report "$1" "$verdict; one Orleans cluster of $2" ${3:+"$STALL_MS_MAX" "$STALL_MS_MAX"}
}

restart_silos() {
    mark
    manual '^kubectl rollout restart'
    step "$1" 3 strict
}

# Prints a node that has a silo but not the load, if possible that of the council's leader.
other_node() {
    local leader
    leader=$(status | jq -r '(.council[] | select(.role == "leader") | .silo) as $id | .silos[] | select(.id == $id).name')
    kubectl get pods -l app.kubernetes.io/name=rum-silo -o json | jq -r --arg load "$load_node" --arg leader "$leader" \
        '[.items[] | select(.spec.nodeName != $load)] | sort_by(.metadata.name != $leader)[0].spec.nodeName'
}

scenario_restart() {
    local node
    start_cluster restart
    restart_silos rollout-restart

    node=$(other_node)
    mark
    manual '^kubectl drain' "s/NODE/$node/"
    wait_for_rounds
    kubectl uncordon "$node"
    step node-drain 3 strict

    mark
    kubectl delete pod rum-silo-0 rum-silo-1 rum-silo-2 --timeout 240s
    step delete-three-pods 3
    expect_no_restarts
    restart_kvs
    result kvs-rollout-restart "$verdict"
}

scenario_scale() {
    local replicas before=3
    start_cluster scale
    for replicas in 5 3 1 3; do
        mark
        manual '^kubectl scale' "s/[0-9]+$/$replicas/"
        step "scale-$before-to-$replicas" $replicas
        before=$replicas
    done
    expect_no_restarts
    restart_kvs
}

# expect_recovered PROGRAM-ROUND KVS-ROUND: the cluster is back, with at least these rounds.
expect_recovered() {
    wait_whole 3
    kubectl rollout status deployment rum-kvs --timeout 240s
    within 240 "restart of the program" program_has_resumed
    wait_for_rounds
    expect_resumed program "$1"
    expect_resumed kvs "$2"
    wait_orleans 3
    verdict="the last snapshot is back, and every byte is right"
}

program_has_resumed() {
    [ "$program_life" != "$(kubectl get pod program -o jsonpath='{.status.containerStatuses[0].containerID}')" ] &&
        has_rounds program 1
}

# The API reports a dead node's pods as ready for some time.
restarted_on() {
    kubectl get pods -l app.kubernetes.io/name=rum-silo --field-selector "spec.nodeName=$1" -o json |
        jq -e --argjson since "$2" 'all(.items[]; (.status.containerStatuses[0].state.running.startedAt | fromdate) >= $since)'
}

# cut_power N: the load continues without that node. If it ran there, it resumes with all that it had flushed.
cut_power() {
    local since program_round kvs_round
    mark
    program_round=$(last_round program) kvs_round=$(last_round kvs)
    "$rig" off "$1"
    [ "node$1" = "$load_node" ] || wait_for_rounds
    since=$(date +%s)
    "$rig" on "$1"
    within 180 "silo on node$1" restarted_on "node$1" "$since"
    if [ "node$1" = "$load_node" ]; then
        expect_recovered "$program_round" "$kvs_round"
        result "node$1-power-loss" "the program and rum-kvs ran there, and resumed with every byte right"
    else
        step "node$1-power-loss" 3
    fi
}

scenario_power() {
    local n since program_round kvs_round
    start_cluster power
    for n in 1 2 3; do cut_power $n; done

    mark
    program_round=$(last_round program) kvs_round=$(last_round kvs)
    kubectl exec rum-silo-0 -- rum snapshot create
    wait_for_rounds
    for n in 1 2 3; do "$rig" off $n & done
    for n in 1 2 3; do within 60 "end of node $n" test ! -e "$K8S_STATE/node$n.pid"; done
    # shellcheck disable=SC2046 # process ids
    wait $(jobs -p | grep -vx "$kvs_client")
    since=$(date +%s)
    for n in 1 2 3; do "$rig" on $n; done
    for n in 1 2 3; do within 180 "silo on node$n" restarted_on node$n "$since"; done
    expect_recovered "$program_round" "$kvs_round"
    result all-nodes-power-loss "$verdict, after $(($(date +%s) - since)) s"
}

# metric_is_positive NAME: whether the leader reports it above 0, which is what the alerts ask.
metric_is_positive() {
    local pod
    for pod in rum-silo-{0,1,2}; do get "$pod" /metrics || true; done | awk -v name="$1" '$1 == name && $2 > 0' | grep .
}

drain_is_stuck() {
    metric_is_positive 'rum_cluster_silos{state="draining"}' &&
        kubectl exec rum-silo-0 -- rum status | grep 'cannot be drained'
}

nothing_is_lost() { status_is '.shards.lost == 0 and .recovery.lost == []'; }

recover() { nothing_is_lost || { kubectl exec rum-silo-0 -- rum snapshot recover; false; }; }

# Three small silos hold more than one of them can.
scenario_capacity() {
    local round
    export BALLAST_MIB=512
    start_cluster capacity memory=512M,kvsMemory=32M,stopTimeoutSeconds=45
    mark
    if manual '^helm upgrade.*silos=' > refusal.log 2>&1; then fail "helm upgrade has scaled below the capacity"; fi
    grep 'refusing to scale down' refusal.log
    [ "$(kubectl get statefulset rum-silo -o jsonpath='{.spec.replicas}')" = 3 ] || fail "the refusal changed the silos"
    expect_nothing_lost
    result helm-scale-refused "$(grep -m 1 -o "the cluster's data needs.* is only [^ ]* .iB" refusal.log)"

    mark
    manual '^kubectl scale' 's/[0-9]+$/1/'
    within 30 "stuck drain" drain_is_stuck
    manual '^kubectl scale' 's/[0-9]+$/3/'
    step scale-down-undone 3

    round=$(last_round program)
    kubectl delete pod program
    manual '^kubectl scale' 's/[0-9]+$/1/'
    within 30 "stuck drain" drain_is_stuck
    within 120 "end of two pods" pod_count_is 1
    metric_is_positive 'rum_cluster_shards{state="lost"}'
    manual '^kubectl scale' 's/[0-9]+$/3/'
    kubectl rollout status statefulset rum-silo --timeout 120s
    within 120 "recovery" recover
    start_program
    wait_for_rounds
    expect_resumed program "$round"
    expect_resumed kvs 0
    result scale-down-too-far "the alerts' metrics rose; after scaling up, the snapshot brought back every byte"
}

scenario_upgrade() {
    local keys
    enter_namespace upgrade
    helm install rum "$released/rum-0.4.0.tgz" --set image=localhost/rum:0.4.0,kvs=true,memory=8G,limit=9Gi --wait
    wait_whole 3
    kubectl exec rum-silo-0 -- rum cluster plane static
    keys=$(secrets)
    start_load localhost/rum:0.4.0
    mark
    manual '^helm upgrade.*image='
    wait_whole 3
    expect_nothing_lost
    status_is 'all(.silos[]; .version != "0.4.0" and .capacity_bytes == 8589934592)'
    [ "$(secrets 'metadata.name!=rum-kvs-key,metadata.name!=rum-s3-key')" = "$keys" ] || fail "the secrets have changed"
    expect_tenant kvs/kvs apps
    status_is 'all(.silos[], .; .plane.name == "static")'
    report helm-upgrade "$verdict, whose own pod is replaced; the plane is still static" "$STALL_MS_MAX" "$STALL_MS_MAX"

    mark
    manual 'rum cluster plane orleans'
    step switch-to-orleans 3 strict
    manual '^helm test'
}
