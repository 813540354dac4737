#!/bin/sh
# Backups from the silos by Debian's sqlite3 and $1, the extension; says what became of each.
extension=$1
ask() { printf '.load %s\n.log stderr\n.open %s\n%s\n' "$extension" "'file:backed-up/app.db?vfs=rum'" "$1" | sqlite3 2>&1; }
here=$(mktemp -d)
cd "$here" || exit
mkdir backups
ask 'create table t(a); insert into t values (7);'
for name in "$here/a.db" backups/a.db; do ask "vacuum into '$name';" | grep -o 'is a path of this machine'; done
ask "vacuum into 'file:$here/a.db?vfs=unix';"
ask ".backup $here/b.db"
for name in a.db b.db; do sqlite3 "$name" 'select a from t'; done
rm -r "$here"
