#!/bin/bash
# Runs RQ, Bull, Celery and Sidekiq on rum-kvs, kills their workers, and checks that every job is done.
# usage: tests/Queues/run.sh [rq] [bull] [celery] [sidekiq]   PEER=redis runs the same on redis-server
set -euo pipefail
cd "$(dirname "$0")/../.."

BULL=4.16.5
modules=$PWD/artifacts/bull-$BULL
[ -d "$modules/node_modules/bull" ] ||
    npm install --prefix "$modules" --no-save --no-audit --no-fund --ignore-scripts --loglevel=error "bull@$BULL"

# shellcheck source=eng/demo-silos.sh
. eng/demo-silos.sh
if [ "${PEER:-}" = redis ]; then
    ready="Ready to accept"
    server=(redis-server --bind 127.0.0.1 --dir "$directory")
else
    start_silos 256M
    ready="serves at"
    server=(out/bin/rum-kvs --machines "$directory/machines.csv" --memory 64M --lease 10s --http off)
fi

[ $# -gt 0 ] || set -- rq bull celery sidekiq
status=0
for queue in "$@"; do
    settings=(--port "$(free_port)")
    [ "${PEER:-}" = redis ] || settings+=(--name "$queue")
    "${server[@]}" "${settings[@]}" > "$directory/$queue-server.log" 2>&1 &
    pids+=($!)
    wait_for "$directory/$queue-server.log" "$ready" $!
    # Debian's python3 has Debian's packages; another one on the PATH does not.
    NODE_PATH=$modules/node_modules PYTHONDONTWRITEBYTECODE=1 \
        /usr/bin/python3 tests/Queues/supervise.py "${settings[1]}" "$directory" "$queue" || status=1
    end_now "${pids[-1]}"
    unset 'pids[-1]'
done
exit $status
