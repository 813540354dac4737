#!/bin/sh
# A hash join in PostgreSQL. With parallel workers, the hash table is in shared memory. With "buffers", a table is
# instead read and changed in shared_buffers. usage: postgres.sh prepare|buffers|WORKERS
set -eu
for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
query() { psql -h "$PWD" -XAtq -v ON_ERROR_STOP=1 -c "$1" postgres; }

[ "$1" != prepare ] || initdb --no-sync --no-locale -A trust data
buffers=16MB
[ "$1" != buffers ] || buffers=320MB
pg_ctl -s -D data -o "-k '$PWD' -h '' -F -c shared_buffers=$buffers -c autovacuum=off -c jit=off" start >&2
trap 'pg_ctl -s -D data stop' EXIT
if [ "$1" = prepare ]; then
    query "CREATE UNLOGGED TABLE notes AS SELECT id, repeat(md5(id::text), 56) AS body FROM generate_series(1, 130000) id"
    query "VACUUM ANALYZE notes"
    exit
fi
if [ "$1" = buffers ]; then
    # A plain scan would use only a small ring of buffers.
    query "CREATE EXTENSION IF NOT EXISTS pg_prewarm; SELECT pg_prewarm('notes') > 0" 2> /dev/null
    query "BEGIN; UPDATE notes SET body = reverse(body) WHERE id % 5 = 0; SELECT sum(hashtext(body)) FROM notes; ROLLBACK"
    query "SELECT count(*), sum(hashtext(body)) FROM notes"
    exit
fi
query "SET work_mem = '1GB'; SET enable_mergejoin = off; SET max_parallel_workers_per_gather = $1;
    SELECT count(*), sum(hashtext(a.body || b.body)) FROM notes a JOIN notes b ON a.id = b.id + 1"
