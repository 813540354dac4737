# shellcheck shell=bash disable=SC2154 # run.sh and the other files that it reads set the variables
# The Job of docs/using/jobs.md, with Debian's programs in an image that has neither RUM nor .NET.

JOB_LIMIT_MIB=128
# Below the silos' lease, so that an expired session does not pass for a closed one.
RELEASE_SECONDS_MAX=5

build_job_image() {
    local dir=$place/debian
    mkdir -p "$dir"
    mmdebstrap --quiet --variant=extract --include=bash,coreutils,perl-base \
        "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$dir/layer.tar"
    jq -n --arg layer "sha256:$(sha256sum < "$dir/layer.tar" | cut -d' ' -f1)" '{architecture: "amd64", os: "linux",
        config: {Env: ["PATH=/usr/bin:/bin"]}, rootfs: {type: "layers", diff_ids: [$layer]}}' > "$dir/config.json"
    echo '[{"Config": "config.json", "RepoTags": ["localhost/debian:1"], "Layers": ["layer.tar"]}]' > "$dir/manifest.json"
    tar -C "$dir" -cf "$place/debian.tar" manifest.json config.json layer.tar
}

# job_manifest NAME COMMAND...: prints the manual's Job as JSON, with a smaller limit, no retries and no root.
job_manifest() {
    sed -n "/^\`\`\`yaml\$/,/^\`\`\`\$/{/^\`\`\`/!p}" "$root/docs/using/jobs.md" |
        sed "s|REGISTRY/rum:VERSION|$image|; s|YOUR_IMAGE|localhost/debian:1|; s|2Gi|${JOB_LIMIT_MIB}Mi|" |
        kubectl patch --local -o json -f - -p "metadata: {name: $1}" |
        jq --argjson command "$(printf '%s\0' "${@:2}" | jq -Rs 'rtrimstr("\u0000") | split("\u0000")')" \
            '.spec.backoffLimit = 0 | .spec.template.spec.securityContext.runAsUser = 1000
                | .spec.template.spec.containers[0].command = $command'
}

# job_exit NAME FIELD: prints a field of the container's final state. Fails while it runs.
job_exit() {
    kubectl get pods -l "job-name=$1" -o json | jq -er ".items[0].status.containerStatuses[0].state.terminated.$2"
}

# Prints how many pages the silos have stored since they started.
pages_written() {
    local silo
    for silo in rum-silo-{0..2}; do get "$silo" /stats; done | jq -es 'map(.counters["rum.silo.pages.written"]) | add'
}

# expect_oom_kill NAME COMMAND...: runs the Job without the library.
# An init container reads the programs into the page cache first. If their code counted against the limit, the kernel
# would evict and reread it for minutes before it killed anything.
expect_oom_kill() {
    job_manifest "$@" | jq '.spec.template.spec |= (del(.containers[0].env[] | select(.name == "LD_PRELOAD"))
        | .initContainers[0] += {image: .containers[0].image,
            command: ["bash", "-c", "cat /bin/bash /usr/bin/{perl,seq,sort,sha256sum} /lib/*/*.so* > /dev/null"]})' |
        kubectl create -f -
    within 120 "exit of $1" job_exit "$1" reason
    [ "$(job_exit "$1" reason)" = OOMKilled ] || fail "$1 was not OOM-killed: $(job_exit "$1" reason)"
    result "$1" "OOMKilled without RUM"
}

# expect_paged NAME COMMAND...: the Job prints what the command prints on the host, and returns its capacity.
expect_paged() {
    local expected before pages written finished seconds held
    expected=$(LC_ALL=C "${@:2}")
    before=$(status | jq -e .charged_bytes)
    pages=$(pages_written)
    job_manifest "$@" | kubectl create -f -
    within 180 "exit of $1" job_exit "$1" reason
    [ "$(job_exit "$1" exitCode)" = 0 ] || fail "$1: $(job_exit "$1" reason), exit code $(job_exit "$1" exitCode)"
    finished=$(date -d "$(job_exit "$1" finishedAt)" +%s)
    (within 30 "return of the capacity of $1" status_is ".charged_bytes <= $before") 2> /dev/null || true
    seconds=$(($(date +%s) - finished))
    held=$((($(status | jq -e .charged_bytes) - before) >> 20))

    kubectl logs "job/$1" > "$logs/$1.log"
    grep -qxF "$expected" "$logs/$1.log" || fail "$1 did not print $expected"
    # Each page has two copies.
    written=$((($(pages_written) - pages) * 4096 / 2 >> 20))
    [ $written -ge $((2 * JOB_LIMIT_MIB)) ] || fail "$1 wrote only $written MiB to the silos"
    result "$1" "right output with a limit of $JOB_LIMIT_MIB MiB and $written MiB written to the silos"
    if [ $seconds -le $RELEASE_SECONDS_MAX ]; then
        result "$1-release" "capacity returned within $seconds s"
    else
        printf '%-24s FAILED  capacity was held for %s s, and %s MiB still are\n' "$1-release" $seconds $held >&3
        kubectl exec rum-silo-0 -- rum session list
        touch "$place/stalled"
    fi
}

scenario_job() {
    # Each holds about 512 MiB. perl is the container's first process; sort is a child of it, and cannot spill to disk.
    # shellcheck disable=SC2016 # Perl's variables
    local perl=(perl -e 'push @rows, pack("N", $_) x 1024 for 1 .. 131072;
        $sum = ($sum * 31 + unpack "%32N*", $_) % 4294967291 for @rows; print "$sum\n"')
    local sort=(bash -o pipefail -c 'seq -f %04095.0f 131072 | sort -r -S 1G -T /nonexistent | sha256sum')
    enter_namespace job
    enforce baseline
    kubectl apply -k k8s/userfaultfd
    offer_userfaultfd 1
    install_chart
    wait_whole 3
    expect_paged job-perl "${perl[@]}"
    expect_paged job-sort "${sort[@]}"
    expect_oom_kill job-perl-local "${perl[@]}"
    expect_oom_kill job-sort-local "${sort[@]}"
    expect_no_restarts
}
