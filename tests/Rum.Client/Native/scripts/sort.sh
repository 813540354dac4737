# $1 lines, sorted by one thread and by four.
export LC_ALL=C
lines() { seq 1 "$1" | awk '{ print ($1 * 7919) % 1000003, "line", $1 }'; }
lines "$1" | sort --parallel=1 -S 10M | cksum
lines "$1" | sort --parallel=4 -S 10M -k 2,2 -k 1,1n | cksum
