# $1 keys, saved by a child in the background and loaded again.
folder=$(mktemp -d)
redis-server --port 0 --unixsocket "$folder/socket" --dir "$folder" --save "" --enable-debug-command yes > "$folder/log" 2>&1 &
server=$!
ask() { redis-cli -s "$folder/socket" "$@"; }
until ask ping > /dev/null 2>&1; do kill -0 $server || exit 1; sleep 0.05; done
ask debug populate "$1" key 300
ask debug digest
ask bgsave
until ask info persistence | grep -q rdb_bgsave_in_progress:0; do kill -0 $server || exit 1; sleep 0.05; done
ask info persistence | tr -d '\r' | grep rdb_last_bgsave_status
ask debug reload
ask debug digest
ask shutdown nosave
wait $server
echo "exit code $?"
grep -v '[*#]' "$folder/log" >&2
rm -r "$folder"
