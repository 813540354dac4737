#!/bin/bash
# The guest's part of run.sh. The job fills 128 MiB, and checks it when /run/job/go exists.
# usage: guest.sh DIRECTORY SCENARIO...
set -euo pipefail
[ -e /run/guest/start ] || { echo "this script is for the guest of run.sh"; exit 2; }
limit=$((96 << 20))
fail() { echo "FAILED: $*"; tail -n 60 /run/job/*.log; dmesg | tail -n 10; exit 1; }

# await WHAT COMMAND...
await() {
    local end=$((SECONDS + 600))
    until "${@:2}"; do
        [ $SECONDS -lt $end ] || fail "$1 did not happen"
        sleep 1
    done
}

# recipe LANGUAGE: that block of the manual.
recipe() { sed -n "/^\`\`\`$1$/,/^\`\`\`$/p" docs/using/jobs.md | sed "1d;\$d;s/=2G/=$((limit >> 20))M/"; }

await_filled() {
    await "the start of the job" grep -qsE '^(filled|exit)' /run/job/job.log
    grep -rqx $limit --include=memory.max /sys/fs/cgroup || fail "no cgroup has the limit"
}

finish_job() {
    touch /run/job/go
    await "the end of the job" grep -q ^exit /run/job/job.log
    grep -qx 'exit 0' /run/job/job.log || fail "the job failed"
    cat /run/job/job.log
    rm /run/job/{go,job.log}
}

scenario_slurm() {
    local job
    hostname localhost
    mkdir -p /etc/slurm /run/slurm/{state,spool} /sys/fs/cgroup/system.slice
    # Slurm 22.05 misses the last controller of the list.
    echo '+cpuset +cpu +memory +pids' | tee /sys/fs/cgroup/{,system.slice/}cgroup.subtree_control > /dev/null
    printf '%s\n' CgroupPlugin=cgroup/v2 IgnoreSystemd=yes ConstrainRAMSpace=yes > /etc/slurm/cgroup.conf
    printf '%s\n' ClusterName=test 'SlurmctldHost=localhost(127.0.0.1)' AuthType=auth/none CredType=cred/none \
        StateSaveLocation=/run/slurm/state SlurmdSpoolDir=/run/slurm/spool MessageTimeout=100 BatchStartTimeout=300 \
        ProctrackType=proctrack/cgroup TaskPlugin=task/cgroup SelectType=select/cons_tres \
        SelectTypeParameters=CR_CPU_Memory 'NodeName=localhost NodeAddr=127.0.0.1 CPUs=2 RealMemory=512' \
        'PartitionName=all Nodes=ALL Default=YES' > /etc/slurm/slurm.conf
    slurmctld -L /run/job/slurmctld.log
    slurmd -L /run/job/slurmd.log
    job=$(recipe sh | sbatch --parsable --uid job --chdir / --output /run/job/job.log) || fail "sbatch failed"
    await_filled
    scontrol suspend "$job"
    sleep 40
    [ "$(squeue --noheader --format %T)" = SUSPENDED ] || fail "the job is not suspended"
    scontrol resume "$job"
    finish_job
    scontrol shutdown
    echo "ok: a Slurm job exceeds --mem, and keeps its memory through a suspension"
}

# Under a systemd that has no other units.
scenario_systemd() {
    local units=/run/units name
    mkdir -p $units
    { recipe ini && echo StandardOutput=append:/run/job/job.log; } > $units/job.service
    for name in sysinit basic shutdown; do printf '[Unit]\nDefaultDependencies=no\n' > $units/$name.target; done
    env -i container=test SYSTEMD_UNIT_PATH=$units SYSTEMD_GENERATOR_PATH=/nonexistent \
        unshare --pid --fork --kill-child --mount-proc /lib/systemd/systemd --unit=job.service &
    await_filled
    finish_job
    { kill -9 $! && wait $!; } 2> /dev/null || true
    echo "ok: a hardened service exceeds MemoryMax"
}

scenario_lowering() {
    local -x group=/sys/fs/cgroup/lowered
    echo +memory > /sys/fs/cgroup/cgroup.subtree_control
    mkdir $group
    echo $limit > $group/memory.max
    (echo 0 > $group/cgroup.procs && recipe sh | sh) > /run/job/job.log 2>&1 &
    await_filled
    recipe bash | sed 's/1 << 30/48 << 20/' | timeout 600 bash -e || fail "the limit was not lowered"
    grep -qx $((48 << 20)) $group/memory.max || fail "the cgroup does not have the new limit"
    finish_job
    echo "ok: a job survives the halving of its limit"
}

# compare_mappings BUILD STEPS
compare_mappings() {
    "mappings.$1" 1 "$2" > /run/job/expected
    env LD_PRELOAD=/usr/local/lib/librum-preload.so RUM_MACHINES=/etc/rum/machines.csv RUM_KEY_FILE=/etc/rum/job.key \
        RUM_CACHE=4M RUM_LEASE=1h RUM_RUN_REQUIRE=on RUM_RUN_STATS=on \
        env "mappings.$1" 1 "$2" > /run/job/actual 2> /run/job/mappings.log || fail "the $1 program failed"
    cmp /run/job/{expected,actual} || fail "the transcripts of the $1 program differ"
    if [[ $1 = *direct && $(uname -r) = 6.1.* ]]; then
        grep 'stays local: its own code calls' /run/job/mappings.log || fail "nothing says that it stays local"
    else
        grep -E 'evictions +[0-9]{4}' /run/job/mappings.log || fail "too few pages were evicted"
    fi
    echo "ok: mappings, threads and forks ($1) give the same results as without RUM on Linux $(uname -r)"
}

# Linux 6.1 cannot move pages, and has no markers to follow direct system calls by.
scenario_mappings() {
    local -x TMPDIR=/run/disk
    # For O_DIRECT.
    modprobe -a loop ext4 crc32c_generic
    mkfs.ext4 -q /run/disk.img 256M
    mount --mkdir -o loop /run/disk.img $TMPDIR
    compare_mappings dynamic 150
    compare_mappings direct 60
    compare_mappings static-direct 60
}

# The library keeps memory local while the kernel may be writing to it.
scenario_references() {
    local test
    for test in registers_a_buffer outlives_its_main_thread; do
        LD_LIBRARY_PATH=/usr/local/lib RUM_MACHINES=/etc/rum/machines.csv RUM_KEY_FILE=/etc/rum/job.key RUM_CACHE=8M \
            RUM_LEASE=1h RUM_START_TIMEOUT=60s references $test &> /run/job/references.log || fail "$test failed"
        cat /run/job/references.log
    done
}

mount -t cgroup2 none /sys/fs/cgroup
groupadd rum-jobs
useradd --groups rum-jobs job
chgrp rum-jobs /dev/userfaultfd
chmod 660 /dev/userfaultfd
install -d -o job /run/job /etc/rum
install -o job -m 600 "$1"/{machines.csv,job.key} /etc/rum
install out/lib/librum{,-preload}.so /usr/local/lib
install "$1"/{churn,references,mappings.*} /usr/local/bin
install /dev/stdin /usr/local/bin/job << 'JOB'
#!/bin/sh
until [ -e /run/job/go ]; do sleep 2; done | { /usr/local/bin/churn 1; echo "exit $?"; }
JOB
for scenario in "${@:2}"; do "scenario_$scenario"; done
