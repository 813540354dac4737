#!/bin/sh
# Becomes the first process of a job: sh start-job.sh PROGRAM [ARGUMENT]... The options of rum run are in the variables.
if ! command -v -- "$1" > /dev/null; then
    echo "rum: cannot run $1: No such file or directory" >&2
    exit 127
fi
# The program is started by a shell that has the library, which brings it into a static program and reports one that
# cannot be paged. That shell does not join the job. An empty RUM_RUN_JOB starts a new job, also under another one.
LD_PRELOAD=${0%/*}/librum-preload.so${LD_PRELOAD:+:$LD_PRELOAD} RUM_RUN_JOB='' RUM_RUN_STARTER=on \
    exec /bin/sh -c 'unset RUM_RUN_STARTER; exec "$@"' rum "$@"
