#!/bin/bash
# Runs the commands of docs/operating/first-cluster.md on three machines, each with its own network, home directory and
# host name. A block runs on the machines that its first line names. Start it in new network, mount and PID namespaces.
# usage: guide.sh DIRECTORY_OF_PROGRAMS PAGE...
set -euo pipefail
export PATH=$1:$PATH
nearby=/tmp/rum-$(id -u)
[ -d "$nearby" ] || mkdir -m 700 "$nearby"
mount -t tmpfs rum /run
mkdir /run/blocks
trap '[ $? = 0 ] || tail -n 15 /run/m?/rum/*.log' EXIT

ip link add switch type bridge
ip link set switch up
for n in 1 2 3; do
    mkdir -m 700 "/run/m$n" "/run/m$n/nearby"
    ip netns add "m$n"
    ip link add "port$n" type veth peer name eth0 netns "m$n"
    ip link set "port$n" master switch up
    ip -n "m$n" address add "10.0.0.$n/24" dev eth0
    ip -n "m$n" link set eth0 up
    ip -n "m$n" link set lo up
done

# The only stand-in: the machines have no SSH server.
# shellcheck disable=SC2317 # the guide calls it
scp() { cp "$1" "/run/${2%%:*}/${2#*:}"; }
export -f scp

# A machine's shell keeps its directory and variables from block to block.
cat > /run/shell << 'END'
set -e
hostname "$1"
export HOME=/run/$1
mount --bind "$HOME/nearby" "$3"
[ ! -e "$HOME/state" ] || . "$HOME/state"
. "$2"
{ export -p; echo "cd $PWD"; } > "$HOME/state"
END

awk '/^```sh$/ { file = sprintf("/run/blocks/%02d", ++n); next } /^```$/ { file = "" } file { print > file }' "${@:2}"
for block in /run/blocks/*; do
    read -r -a words < "$block"
    [ "${words[*]:0:2}" = "# on" ] || { echo "a block of the guide does not say where it runs: ${words[*]}"; exit 1; }
    for machine in "${words[@]:2}"; do
        echo "== $machine at ${SECONDS} s: $(sed -n 2p "$block")"
        timeout --foreground 180 ip netns exec "$machine" unshare --uts bash /run/shell "$machine" "$block" "$nearby"
    done
done
