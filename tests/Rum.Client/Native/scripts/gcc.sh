# A file of $1 functions, compiled.
file=$(mktemp --suffix=.c)
awk -v n="$1" 'BEGIN { for (i = 0; i < n; i++) printf "int f%d(int a, int *b) { int s = %d; for (int i = 0; i < a; i++) { s += b[i] * %d; if (s %% 7 == %d) s ^= b[a - i - 1]; } return s; }\n", i, i, i + 3, i % 7 }' > "$file"
gcc -O1 -S -o - "$file" | grep -v '\.file' | cksum
rm "$file"
