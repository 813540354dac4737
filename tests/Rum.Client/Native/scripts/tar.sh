# $1 files, packed by a program that tar starts, and listed.
folder=$(mktemp -d)
for i in $(seq 1 "$1"); do seq "$i" $((i + 2000)) > "$folder/$i"; done
tar -C "$folder" --sort=name -cJf "$folder.tar.xz" .
tar -tf "$folder.tar.xz" | cksum
rm -r "$folder" "$folder.tar.xz"
