#!/bin/bash
# Three silos, and rum-s3 with 64 MiB of memory, driven by the real s3cmd and aws with files from nothing to 1 GiB. A silo and the server are killed amid an upload, which goes on; every byte is read and compared.
# usage: eng/demo-s3.sh   DEMO_S3_MIB=1024 the largest file
set -euo pipefail
cd "$(dirname "$0")/.."

MIB=${DEMO_S3_MIB:-1024}
S3=$PWD/out/bin/rum-s3
for tool in s3cmd aws; do
    command -v $tool > /dev/null || { echo "demo-s3: $tool is missing; Debian has it in the packages s3cmd and awscli" >&2; exit 1; }
done
. eng/demo-silos.sh
start_silos "$((MIB * 4 + 512))M"

port=$(free_port) starts=0
start_server() {
    starts=$((starts + 1))
    # .NET's own memory; SQLite's cache comes on top.
    DOTNET_GCHeapHardLimit=0x4000000 "$S3" --machines "$directory/machines.csv" --copies 2 --port "$port" > "$directory/s3-$starts.log" 2>&1 &
    server=$!
    pids+=("$server")
    wait_for "$directory/s3-$starts.log" "serves at" "$server"
}
start_server
read -r id secret < <(awk '/^(access|secret) key/ { printf "%s ", $3 } END { print "" }' "$directory/s3-1.log")
export AWS_ACCESS_KEY_ID=$id AWS_SECRET_ACCESS_KEY=$secret AWS_DEFAULT_REGION=us-east-1 AWS_MAX_ATTEMPTS=10 AWS_RETRY_MODE=standard AWS_CONFIG_FILE=/dev/null
aws() { command aws --endpoint-url "http://127.0.0.1:$port" "$@"; }
printf '[default]\naccess_key = %s\nsecret_key = %s\nhost_base = 127.0.0.1:%s\nhost_bucket = 127.0.0.1:%s\nuse_https = False\n' "$id" "$secret" "$port" "$port" > "$directory/s3cfg"
s3cmd() { command s3cmd -c "$directory/s3cfg" --no-progress "$@"; }
say "rum-s3 serves at port $port with 64 MiB of memory, two copies of each page in the silos, and has printed its key."

files=$directory/files got=$directory/got
mkdir -p "$files/with space/ünï" "$got"
for bytes in 0 1 4095 4096 4097 1048577 $((16 << 20)) $((MIB << 18)) $((MIB << 20)); do head -c "$bytes" /dev/urandom > "$files/$bytes"; done
printf 'a+b%%c' > "$files/with space/ünï/a+b%c.txt"

wrong=0 compared=0
# Counts files that differ from those that were sent.
compare() {
    while IFS= read -r -d '' file; do
        compared=$((compared + 1))
        cmp "$files/$file" "$1/$file" || wrong=$((wrong + 1))
    done < <(cd "$files" && find . -type f -printf '%P\0')
    rm -rf "$1"
}

begun=$(now)
s3cmd mb s3://one > /dev/null
s3cmd put --recursive "$files/" s3://one/ > "$directory/put"
put=$(seconds "$begun")
say "s3cmd put $(grep -c '^upload' "$directory/put") files, $(s3cmd du s3://one | awk '{ printf "%d MiB", $1 / 1048576 }'), in $put s."
begun=$(now)
s3cmd get --recursive s3://one/ "$got/" > /dev/null
get=$(seconds "$begun")
compare "$got"
s3cmd la > "$directory/la"
[[ $(s3cmd info s3://one/4097) == *"File size: 4097"* ]] || { say "s3cmd info reports the wrong size."; exit 1; }
s3cmd cp s3://one/1048577 s3://one/copy > /dev/null
s3cmd mv s3://one/copy s3://one/moved > /dev/null
s3cmd get s3://one/moved "$directory/moved" > /dev/null
cmp "$files/1048577" "$directory/moved" || wrong=$((wrong + 1))
s3cmd setacl --acl-public s3://one/moved > /dev/null
curl -sf "http://127.0.0.1:$port/one/moved" | cmp - "$files/1048577" || wrong=$((wrong + 1))
s3cmd del s3://one/moved > /dev/null
say "s3cmd la, du, info, cp, mv, setacl, get: all succeeded; $wrong files differ so far."

aws s3 mb s3://two > /dev/null
begun=$(now)
aws s3 sync "$files" s3://two --no-progress > "$directory/sync" 2>&1 &
client=$!
pids+=("$client")
sleep 2
end_now "${pids[2]}"
say "Killed a silo during aws s3 sync."
sleep 1
memory=$(awk '/RssAnon/ { printf "%d MiB", $2 / 1024 }' "/proc/$server/status")
end_now "$server"
back=$(now)
start_server
recovery=$(seconds "$back")
say "Killed the server, too, and started it again: it serves after $recovery s."
wait "$client" || { cat "$directory/sync" >&2; exit 1; }
sync=$(seconds "$begun")
say "aws s3 sync finished after $sync s, and uploaded $(grep -c '^upload' "$directory/sync") files."
mkdir "$got"
aws s3 sync s3://two "$got" --no-progress > /dev/null
compare "$got"
mkdir "$got"
s3cmd get --recursive s3://one/ "$got/" > /dev/null
compare "$got"
aws s3 rb s3://two --force > /dev/null
s3cmd del --recursive --force s3://one > /dev/null
s3cmd rb s3://one > /dev/null
[ -z "$(s3cmd ls)" ] || { say "There are buckets left."; exit 1; }

cat << END

  files stored and compared   $compared, from nothing to $MIB MiB
  files that differ           $wrong
  the server's memory         64 MiB for .NET ($memory of this machine in all)
  s3cmd put, get              $put s, $get s
  back after the kill         $recovery s
  aws s3 sync, amid kills     $sync s

END
[ "$wrong" = 0 ] && say "Every byte is correct." || { say "WRONG BYTES."; exit 1; }
