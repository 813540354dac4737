# $1 lines, packed by two threads and unpacked.
packed=$(mktemp)
seq 1 "$1" | awk '{ print ($1 * 7919) % 1000003, "line", $1 }' | xz -T2 -0 -c > "$packed"
cksum < "$packed"
xz -d -c < "$packed" | cksum
rm "$packed"
