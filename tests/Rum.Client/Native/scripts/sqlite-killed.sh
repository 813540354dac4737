#!/bin/sh
# sqlite3 with the extension $1 commits rows and is killed while idle, with several settings; prints what is left.
extension=$1
ask() { printf '.bail on\n.load %s\n.open %s\n%s\n' "$extension" "'file:killed-$1/app.db?vfs=rum'" "$2" | sqlite3; }
# The rows end in zeros, so that the files do. The last transaction spills pages and then changes them again.
rows="create table t(a); insert into t values (zeroblob(9000)); insert into t values (zeroblob(9000));
pragma cache_size=1; begin; insert into t select randomblob(3000) from generate_series(1, 48);
update t set a = zeroblob(length(a)); commit;"
survive() {
    ask "$1" "$2 $rows
.shell kill -9 \$PPID" >/dev/null 2>&1
    ask "$1" 'pragma integrity_check; select count(*) from t;' 2>&1 | paste -s -d ' '
}
survive 1 'pragma journal_mode=wal; pragma synchronous=normal;' &
survive 2 'pragma journal_mode=delete; pragma synchronous=off;' &
survive 3 'pragma journal_mode=persist; pragma synchronous=off; pragma locking_mode=exclusive;' &
survive 4 'pragma journal_mode=memory; pragma synchronous=off;' &
wait
