# shellcheck shell=bash disable=SC2154 # run.sh and the other files that it reads set the variables
# What the scenarios share: the manual's commands, namespaces, and checks of the cluster.

fail() { echo "failed: $*" >&2; exit 1; }

# result NAME TEXT: one line of the report.
result() { printf '%-24s ok  %s\n' "$1" "$2" >&3; }

# within SECONDS WHAT COMMAND...
within() {
    local end=$((SECONDS + $1)) what="no $2 after $1 s"
    shift 2
    until "$@" > /dev/null 2>&1; do
        [ $SECONDS -lt $end ] || fail "$what"
        sleep 1
    done
}

# Prints the lines of docs/operating/kubernetes.md's code blocks in a language.
manual_blocks() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/!p}" "$root/docs/operating/kubernetes.md"; }

# manual PATTERN [SED-SCRIPT]: runs the manual's commands that match, with their placeholders replaced.
manual() {
    local commands
    commands=$(manual_blocks sh | grep -E -- "$1" | sed -E "s/REGISTRY/localhost/; ${2:-}") ||
        fail "docs/operating/kubernetes.md has no command that matches: $1"
    echo "[$(date +%T)] $commands" >&2
    timeout 300 bash -euo pipefail -c "$commands"
}

create_secrets() { manual 'rum key|kubectl create secret'; }

# Continues in a new namespace, and in a directory in which the manual's paths exist.
enter_namespace() {
    mkdir "$place/$1"
    cd "$place/$1" || exit
    ln -s "$root/k8s" "$root/out" .
    cp "$K8S_STATE/kubeconfig" .
    export KUBECONFIG=$PWD/kubeconfig
    kubectl create namespace "$1"
    kubectl config set-context --current --namespace "$1"
}

pod_count_is() { [ "$(kubectl get pods -l app.kubernetes.io/name=rum-silo -o name | wc -l)" = "$1" ]; }

none_terminates() { kubectl get pods -o json | jq -e 'all(.items[]; .metadata.deletionTimestamp == null)'; }

# get POD PATH: prints an HTTP endpoint of a silo.
get() {
    local address
    address=$(kubectl get pod "$1" -o jsonpath='{.status.podIP}')
    [[ $address != *:* ]] || address=[$address]
    inside curl -fsS --max-time 5 "http://$address:7480$2"
}

status() { get rum-silo-0 /status; }

# status_is JQ-CONDITION
status_is() { status | jq -en "input | $1"; }

# wait_whole SILOS: that many silos are up and ready, with all copies and the right number of voters.
wait_whole() {
    within 240 "set of $1 pods" pod_count_is "$1"
    kubectl rollout status statefulset rum-silo --timeout 240s
    within 240 "end of the terminating pods" none_terminates
    kubectl rollout status statefulset rum-silo --timeout 240s
    within 120 "whole cluster of $1 silos" status_is "
        ([.silos[] | select(.state != \"left\") | .state] == [range($1) | \"up\"])
        and .shards.lost == 0 and .shards.learning == 0 and (.shards.incomplete == 0 or $1 == 1)
        and ([.council[] | select(.role != \"candidate\")] | length) == (if $1 < 3 then 1 else 3 end)"
}

# wait_orleans SILOS: every silo runs Orleans, and sees all the others in its Orleans cluster.
wait_orleans() {
    within 120 "single Orleans cluster of $1 silos" status_is \
        "[.silos[] | select(.state == \"up\") | .plane.orleans_silos] == [range($1) | $1]"
}

expect_no_restarts() {
    local restarted
    restarted=$(kubectl get pods -o json |
        jq -r '.items[] | select(any(.status | .containerStatuses[]?, .initContainerStatuses[]?; .restartCount > 0))
            | .metadata.name')
    [ -z "$restarted" ] || fail "containers were restarted in: $restarted"
}

# install_chart [MORE-VALUES]
install_chart() { manual '^helm install' "s/ --wait/ ${1:+--set $1} --wait/"; }

# secrets [MORE-SELECTORS]: prints a digest of the secrets' contents.
secrets() { kubectl get secrets --field-selector "type=Opaque${1:+,$1}" -o jsonpath='{.items[*].data}' | sha256sum; }

# expect_tenant STORE TENANT
expect_tenant() {
    within 120 "store $1 of tenant $2" bash -c \
        "kubectl exec rum-silo-0 -- rum segment show $1 --json | jq -e '.segment.tenant == \"$2\"'"
}

# Stops the silos as a user does; they must not wait for each other.
uninstall() {
    if helm status rum > /dev/null 2>&1; then manual '^helm uninstall'; else manual '^kubectl delete -k'; fi
    within 90 "end of the silos' pods" pod_count_is 0
}

# Saves what explains a failure.
dump() {
    local pod
    kubectl get pods -o wide
    kubectl get events --sort-by .lastTimestamp | tail -n 30
    kubectl -n kube-system logs -l app.kubernetes.io/name --all-containers --prefix --ignore-errors || true
    status || true
    for pod in $(kubectl get pods -o name); do
        kubectl logs "$pod" --all-containers --timestamps > "$logs/${PWD##*/}-${pod#*/}.log" || true
        kubectl logs "$pod" --previous --timestamps > "$logs/${PWD##*/}-${pod#*/}-previous.log" 2> /dev/null || true
    done
}
