#!/bin/bash
# Runs what make dist and make deb have built in the root file systems of other distributions, on this kernel. As root.
# SCENARIOS chooses among:
#   sources   the C sources compile with the headers of glibc 2.34, and with Ubuntu's default of _FORTIFY_SOURCE
#   glibc     the archive on glibc 2.34
#   archive   the archive on a minimal Debian 13
#   deb       the package on Debian 13
#   dpdk      the archive with Debian 13's DPDK
#   service   the systemd service with a NIC on VFIO, in a QEMU guest with this machine's files
set -euo pipefail
cd "$(dirname "$0")/../.."
fail() { echo "$*" >&2; exit 1; }
[ "$(id -u)" = 0 ] || fail "This test needs root."
packages=out/packages/rum_$(eng/version.sh)
tools=$PWD/artifacts/glibc-2.34
sysroot=$tools/x86_64-conda-linux-gnu/sysroot
[ -d "$sysroot" ] || fail "glibc 2.34 is missing: run eng/install.sh systems"
place=$(mktemp -d)
trap 'rm -rf --one-file-system "$place"' EXIT

old_gcc() { gcc --sysroot="$sysroot" -B"$sysroot/usr/lib64" -L"$sysroot/lib64" -std=gnu11 -D_GNU_SOURCE= -Iinclude "$@"; }

# debian NAME PACKAGES: fills the root with a minimal Debian 13 and those packages. It is kept for the next run.
debian() {
    local kept=artifacts/debian-13-$1.tar
    if [ ! -e "$kept" ]; then
        mmdebstrap --variant=minbase --include="$2" trixie "$place/new.tar" > "$place/log" 2>&1 || fail "$(cat "$place/log")"
        mv "$place/new.tar" "$kept"
    fi
    tar -C "$root" -xf "$kept"
}

unpack() {
    mkdir -p "$root/$1"
    tar -C "$root/$1" --strip-components=1 --no-overwrite-dir -xf "${packages}_linux-x64.tar.gz"
}

# Runs a command in the root. Its mounts, its network and its processes end with it.
inside() {
    # shellcheck disable=SC2016
    timeout -s KILL 900 unshare --mount --net --pid --kill-child bash -ec '
        ip link set lo up
        ip link add silo up type veth peer name program
        ip link set program up
        mount --bind "$0" "$0"
        mount -t proc none "$0/proc"
        mount --rbind /sys "$0/sys"
        mount --rbind /dev "$0/dev"
        chroot "$0" /usr/bin/env -i HOME=/tmp TMPDIR=/tmp PATH=/usr/sbin:/usr/bin "$@"' "$root" "$@"
}

# use PREFIX [dpdk]
use() {
    # shellcheck disable=SC2016
    sed -n '/^```c$/,/^```$/{/^```/!p}' README.md > "$place/readme.c"
    old_gcc -o "$root/tmp/readme" "$place/readme.c" -L"$root$1/lib" -Wl,-rpath,"$1/lib" -lrum -lm
    old_gcc -o "$root/tmp/mappings" tests/Rum.Client/Native/programs/mappings.c
    cp tests/Systems/use.sh "$root/tmp/"
    inside bash /tmp/use.sh "$@"
}

scenario_sources() {
    # Only these headers come from this machine.
    ln -s /usr/include/{lua5.1,sodium,sodium.h,sqlite3.h,sqlite3ext.h,x86_64-linux-gnu/lua5.1-deb-multiarch.h} "$root/"
    cp -r /usr/include/openssl /usr/include/x86_64-linux-gnu/openssl "$root/"
    local source count=0 failed=0
    for source in {Rum.Client/*/*,Rum.FastPath/*/Native,apps/kvs/*/*/Native,bench,apps/*,apps/*/*}/*.c; do
        case $source in bench/dpdk.c | apps/lua/*) continue ;; esac
        old_gcc -O2 -D_FORTIFY_SOURCE=2 -Wall -Wextra -Werror -isystem "$root" -S -o /dev/null "$source" || failed=1
        count=$((count + 1))
    done
    [ $failed = 0 ]
    echo "$count files compile"
}

scenario_glibc() {
    mkdir -p "$root"/{dev,etc,proc,sys,usr}
    mkdir -m 1777 "$root/tmp"
    cp -a "$tools"/{bin,lib} "$root/usr/"
    cp -a "$sysroot"/{lib64,sbin} "$root/"
    cp "$sysroot/usr/bin/getconf" "$root/usr/bin/"
    ln -s usr/bin "$root/bin"
    ln -sf bash "$root/usr/bin/sh"
    echo /usr/lib > "$root/etc/ld.so.conf"
    inside /sbin/ldconfig
    [ "$(inside getconf GNU_LIBC_VERSION)" = "glibc 2.34" ]
    unpack /opt/rum
    use /opt/rum
}

scenario_archive() {
    debian bare apt
    unpack /usr/local
    use /usr/local
}

scenario_deb() {
    debian adduser adduser
    cp "${packages}_amd64.deb" "$root/tmp/rum.deb"
    inside dpkg -i /tmp/rum.deb
    # Debian has no package of the runtime.
    unpack /tmp/archive
    mv "$root/tmp/archive/lib/rum/dotnet" "$root/usr/share/"
    use /usr
}

scenario_dpdk() {
    debian dpdk gcc,libc6-dev,pkgconf,libdpdk-dev
    unpack /usr/local
    inside /usr/local/share/rum/dpdk/rebuild
    use /usr/local dpdk
}

scenario_service() {
    [ -e out/lib/librum_dpdk.so ] || fail "RUM was built without DPDK: install libdpdk-dev, and run make again."
    chmod 755 "$place"
    make --no-print-directory install PREFIX="$root" > /dev/null
    tests/Pci/guest.sh
    # shellcheck disable=SC2016
    unshare --net bash -ec '
        for tap in tap0 tap1; do ip tuntap add dev $tap mode tap && ip link set $tap up; done
        tests/Pci/guest.sh --seconds 1200 --control tap0,10.0.0.1/24 --nic virtio-net-pci@tap1 -- \
            tests/Systems/service.sh "$0"' "$root"
}

for scenario in ${SCENARIOS:-sources glibc archive deb dpdk service}; do
    declare -F "scenario_$scenario" > /dev/null || fail "There is no scenario $scenario; $0 lists them."
    echo "== $scenario"
    root=$place/$scenario
    mkdir "$root"
    "scenario_$scenario"
done
echo "All scenarios passed."
