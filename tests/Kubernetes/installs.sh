# shellcheck shell=bash disable=SC2154 # run.sh and the other files that it reads set the variables
# Scenarios that install a cluster.

# install_once TOOL NAMESPACE: appends the seconds until all was ready to a file.
install_once() {
    local begun=$SECONDS
    enter_namespace "$2"
    trap '[ $? = 0 ] || dump' EXIT
    if [ "$1" = helm ]; then
        install_chart kvs=true,s3=true
    else
        create_secrets
        manual '^kubectl (apply -k|rollout status)'
    fi
    echo $((SECONDS - begun)) >> "$place/${2%-*}.seconds"
    wait_whole 3
    if [[ $2 = *-1 ]]; then
        wait_orleans 3
        if [ "$1" = helm ]; then
            manual '^helm test'
            expect_tenant kvs/kvs rum-kvs
            expect_tenant s3/s3 rum-s3
        fi
        open_dashboard
    fi
    expect_no_restarts
    uninstall
}

open_dashboard() {
    local password forward port
    manual '^kubectl exec .* rum status'
    password=$(manual 'get secret rum-dashboard')
    # The local port is left to kubectl, because two installations run at a time.
    { manual 'port-forward' 's/^/echo $$; exec /; s/7480$/:7480/' > forward.log || true; } &
    within 30 "forwarded port" grep -q Forwarding forward.log
    forward=$(head -n 1 forward.log) port=$(sed -n 's/^Forwarding from 127.0.0.1:\([0-9]*\).*/\1/p' forward.log)
    inside curl -fsSL -o /dev/null -u "rum:$password" "http://localhost:$port/rum"
    inside curl -fsSL -o /dev/null -u "rum:$password" "http://localhost:$port/dashboard"
    kill "$forward"
}

# install_repeatedly LABEL TIMES: with Helm and with kustomize, side by side.
install_repeatedly() {
    local n tool jobs job failed=
    for n in $(seq "$2"); do
        jobs=()
        for tool in helm kustomize; do
            install_once $tool "$tool$1-$n" &
            jobs+=($!)
        done
        for job in "${jobs[@]}"; do wait "$job" || failed=yes; done
        [ -z "$failed" ] || fail "installation $n"
    done
    for tool in helm kustomize; do
        result "install-$tool$1" \
            "$2 of $2 ready, 0 container restarts; seconds: $(paste -sd' ' "$place/$tool$1.seconds")"
    done
}

scenario_install() { install_repeatedly "" "$INSTALLS"; }

scenario_cached_dns() {
    "$rig" dns 30
    install_repeatedly -dns30 "$INSTALLS"
}

scenario_ipv6() {
    install_repeatedly -ipv6 1
    start_cluster ipv6
    restart_silos ipv6-rollout-restart
}

cluster_id() { status | jq -r .cluster_id; }

# Replaces a silo's volume by an empty one.
lose_volume() {
    kubectl delete pvc "data-rum-silo-$1" --wait=false
    kubectl delete pod "rum-silo-$1" --ignore-not-found
}

init_says() { kubectl logs rum-silo-0 -c init | grep -- "$1"; }

scenario_volumes() {
    local id keys program_round kvs_round others
    start_cluster volumes
    id=$(cluster_id) keys=$(secrets)
    mark
    lose_volume 0
    wait_whole 3
    expect_nothing_lost
    [ "$(cluster_id)" = "$id" ] || fail "rum-silo-0 has created a second cluster"
    result lost-volume "rum-silo-0 joined the same cluster; $verdict"

    program_round=$(last_round program) kvs_round=$(last_round kvs)
    others=kubernetes.io/hostname!=$(kubectl get pod rum-silo-0 -o jsonpath='{.spec.nodeName}')
    uninstall
    kubectl delete pvc data-rum-silo-0
    # The volumes are local, so the new one must not take the node of another silo.
    kubectl cordon -l "$others"
    manual '^helm install' 's/ --wait/ --set silos=1/'
    within 60 "refusal to create a cluster" init_says 'not creating a cluster'
    kubectl uncordon -l "$others"
    manual '^helm upgrade.*silos=' 's/silos=1/silos=3,kvs=true/'
    # The service has a new address.
    stop_kvs_client
    start_kvs_client
    expect_recovered "$program_round" "$kvs_round"
    [ "$(cluster_id)" = "$id" ] || fail "the new installation has created a second cluster"
    [ "$(secrets)" = "$keys" ] || fail "the secrets have changed"
    result reinstall "one silo without its volume waited; three have the same cluster and secrets; $verdict"
}
