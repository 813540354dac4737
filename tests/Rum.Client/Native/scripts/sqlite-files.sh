# A database in the silos by Debian's sqlite3 and $1, the extension: written, found again, rolled back after a kill;
# says what it found.
ask() { printf '.bail on\n.load %s\n.log stderr\n.open %s\n%s\n' "$1" "'file:shell/app.db?vfs=rum${3:-}'" "$2" | sqlite3 2>&1; }
ask "$1" 'pragma journal_mode=wal; create table t(a integer primary key, b text);
insert into t(b) select hex(randomblob(100)) from generate_series(1, 20000); select count(*) from t;'
here=$(mktemp -d)
mkfifo "$here/in"
# The transaction is larger than what is kept in memory, so that a part of it is in the silos when the process is
# killed.
# Opened here: the loop below may look before the other process has run.
exec 4> "$here/out"
sqlite3 < "$here/in" >&4 2>&1 &
exec 3> "$here/in"
printf '.load %s\n.log stderr\n.open %s\npragma cache_size=10; begin; update t set b = 1; select 7;\n' "$1" "'file:shell/app.db?vfs=rum'" >&3
until grep -q 7 "$here/out"; do kill -0 $! || exit; sleep 0.05; done
ask "$1" 'select 1;' '&wait=0' | grep -o 'is open for writing by' | head -1
kill -9 $!
exec 3>&-
ask "$1" 'select count(*), sum(length(b)) from t; pragma integrity_check; pragma journal_mode=delete; delete from t where a > 5; vacuum; select count(*) from t;'
rm -r "$here"
