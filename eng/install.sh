#!/bin/bash
# Installs the Debian packages that the build needs and that are absent. INSTALL=no only lists them, as does a system without apt.
# usage: eng/install.sh [bench] [deb] [disk] [dpdk] [helm] [image] [jobs] [kubernetes] [kvs] [lint] [lua] [monitoring] [mount] [network] [packages] [pci] [programs] [queues] [real-programs] [s3] [s3-peer] [systems] [tests]   also what these use where it is there; that it can't be had is no error
set -euo pipefail

# gcc, libc6-dev: the linker step of librum.so and the C programs; g++: the C++ tests; zlib1g-dev: the AOT runtime links libz.
# ca-certificates: NuGet talks TLS; libicu: the SDK doesn't start without it.
# libsodium-dev: X25519 and SHA-256, linked statically. libssl-dev: the cipher of rum swap. libsqlite3-dev: the VFS's headers.
# liblua5.1-0-dev, lua-cjson-dev, lua-bitop-dev: the scripts of rum-kvs, linked statically.
# fuse3: the library and the helper of rum mount.
PACKAGES=(gcc g++ libc6-dev zlib1g-dev libsodium-dev libssl-dev libsqlite3-dev liblua5.1-0-dev lua-cjson-dev lua-bitop-dev make pkg-config ca-certificates libicu fuse3)

# What rum-bench compares RUM with; what checks the types of the web page's script, its browser, what the tests of Orleans' clustering start, and
# DPDK with what makes its virtual wires.
OPTIONAL=()
for group in "$@"; do
    case $group in
        bench) OPTIONAL+=(redis-server memcached sqlite3 iproute2 ethtool python3-pandas default-jdk-headless golang-go fio nbdkit libssl-dev jq gawk zstd) ;;
        deb) OPTIONAL+=(mmdebstrap systemd-container) ;;
        disk) OPTIONAL+=(qemu-system-x86 busybox-static cpio kmod iproute2 jq nbd-client e2fsprogs golang-go postgresql systemd) ;;
        dpdk) OPTIONAL+=(libdpdk-dev dpdk) ;;
        helm) ;;
        kubernetes) OPTIONAL+=(containerd runc containernetworking-plugins nftables iptables iproute2 jq openssl curl git python3 python3-grpcio mmdebstrap busybox-static procps) ;;
        image) OPTIONAL+=(mmdebstrap umoci runc jq) ;;
        kvs) OPTIONAL+=(redis-tools) ;;
        jobs) OPTIONAL+=(e2fsprogs systemd slurmd slurmctld slurm-client numactl python3 golang-go) ;;
        mount) OPTIONAL+=(iproute2 python3 s3fs rclone) ;;
        network) OPTIONAL+=(iproute2 iperf3 jq) ;;
        packages) OPTIONAL+=(curl) ;;
        pci) OPTIONAL+=(qemu-system-x86 busybox-static cpio kmod iproute2 pciutils curl jq) ;;
        power-cut) OPTIONAL+=(redis-tools s3cmd sqlite3) ;;
        programs) OPTIONAL+=(sqlite3 python3-pandas default-jdk-headless) ;;
        queues) OPTIONAL+=(python3-rq python3-celery python3-redis ruby-sidekiq) ;;
        real-programs) OPTIONAL+=(minimap2 samtools python3-numpy python3-torch r-cran-data.table mold fio postgresql rustc musl-tools golang-go golang-github-evanw-esbuild-dev default-jdk-headless) ;;
        s3) OPTIONAL+=(s3cmd awscli) ;;
        s3-peer) OPTIONAL+=(radosgw ceph-mon ceph-osd python3 curl) ;;
        systems) OPTIONAL+=(mmdebstrap iproute2 systemd udev) ;;
        lint) OPTIONAL+=(shellcheck clang-tidy flake8 jq liblua5.4-dev) ;;
        lua) OPTIONAL+=(lua5.4 liblua5.4-dev) ;;
        monitoring) OPTIONAL+=(prometheus jq curl) ;;
        tests) OPTIONAL+=(default-jdk-headless golang-go fp-compiler musl-tools sqlite3 lua5.4 liblua5.4-dev xz-utils python3 s3cmd awscli python3-boto3 chromium-headless-shell redis-server postgresql libdpdk-dev dpdk iproute2 ethtool nftables python3-redis redis-tools prometheus-redis-exporter curl libnbd-bin qemu-utils fio git python3-cryptography-vectors faketime rsync python3-numpy) ;;
        *) echo "eng/install.sh: unknown group \"$group\"; the groups are bench, deb, disk, dpdk, helm, image, jobs, kubernetes, kvs, lint, lua, monitoring, mount, network, packages, pci, power-cut, programs, queues, real-programs, s3, s3-peer, systems, tests" >&2; exit 2 ;;
    esac
done

if ! command -v dotnet > /dev/null; then
    echo "The .NET 11 SDK is required but is not on the PATH: https://dotnet.microsoft.com/download/dotnet/11.0" >&2
    exit 1
fi
# No pipes into grep -q: it ends at the first hit, and the writer's SIGPIPE would count as a miss.
if [[ $'\n'$(dotnet --list-sdks) != *$'\n'11.* ]]; then
    echo "The .NET 11 SDK is needed; dotnet --list-sdks shows: $(dotnet --list-sdks | tr '\n' ' ')" >&2
    exit 1
fi

# pkgconf provides pkg-config where a distribution has replaced it.
present() {
    case $1 in
        pkg-config) command -v "$1" > /dev/null ;;
        libicu) [ -n "${DOTNET_SYSTEM_GLOBALIZATION_INVARIANT:-}" ] || [[ $(/sbin/ldconfig -p) == *libicuuc.so* ]] ;;
        *) [[ $(dpkg-query -W -f='${Status}' "$1" 2> /dev/null) == *"ok installed"* ]] ;;
    esac
}

has_apt() { command -v apt-get > /dev/null && command -v dpkg-query > /dev/null; }
has_header() { gcc -E -include "$1" -x c /dev/null > /dev/null 2>&1; }
has_library() { [[ $(gcc -print-file-name="$1" 2> /dev/null) == /* ]]; }

missing=()
if has_apt; then
    for package in "${PACKAGES[@]}"; do present "$package" || missing+=("$package"); done
else
    has_header stdio.h || missing+=("gcc and the C library's headers (gcc, glibc-devel)")
    command -v g++ > /dev/null || missing+=("g++ (gcc-c++)")
    present pkg-config || missing+=("pkg-config (pkgconf-pkg-config)")
    present libicu || missing+=("ICU (libicu)")
    has_library libz.so || missing+=("zlib's development files (zlib-devel)")
    has_header openssl/evp.h || missing+=("OpenSSL's development files (openssl-devel)")
    has_header sqlite3ext.h || missing+=("SQLite's headers (sqlite-devel)")
    has_header sodium.h && has_library libsodium.a || missing+=("sodium.h and libsodium.a (libsodium-static, in EPEL)")
    has_header lua5.1/lua.h && has_library liblua5.1.a || missing+=("lua5.1/lua.h and liblua5.1.a, from Lua 5.1's source")
    has_library liblua5.1-cjson.a || missing+=("liblua5.1-cjson.a, from Lua CJSON's source")
    has_library liblua5.1-bitop.a || missing+=("liblua5.1-bitop.a, from Lua BitOp's source")
    [ ${#OPTIONAL[@]} -eq 0 ] || echo "This target also uses these, by their names in Debian: ${OPTIONAL[*]}"
    if [ ${#missing[@]} -gt 0 ]; then
        {
            echo "This system has no apt. Install the following (RHEL's packages are in parentheses), and run make again:"
            printf '  %s\n' "${missing[@]}"
            echo "Or run make dist on Debian 12, and unpack its archive here. See docs/operating/linux.md."
        } >&2
        [ "${INSTALL:-yes}" = no ] && exit 0
        exit 1
    fi
fi

artifacts=$(cd "$(dirname "$0")/.." && pwd)/artifacts

# Debian's Node.js is too old. The Makefile puts this one on the PATH.
node=$artifacts/node
node_major() { PATH=$node/bin:$PATH node -p 'parseInt(process.versions.node)' 2> /dev/null || echo 0; }
if [[ " $* " =~ \ (helm|lint|queues|real-programs|tests)\  && $(node_major) -lt 26 ]]; then
    echo "From conda-forge, into artifacts/: Node.js 26"
    [ "${INSTALL:-yes}" = no ] || micromamba create -q -y -p "$node" -c conda-forge nodejs=26 ||
        echo "Continuing without Node.js 26. Install it (https://nodejs.org), or micromamba." >&2
fi

# S3's service model. Debian's botocore lacks the newer operations; nothing of this one is run.
botocore=$artifacts/botocore
if [[ " $* " == *" tests "* && ! -d $botocore/botocore ]] && command -v micromamba > /dev/null; then
    echo "From conda-forge, into artifacts/: botocore 1.43.107, for its model of S3"
    [ "${INSTALL:-yes}" = no ] ||
        micromamba create -q -y -p "$botocore" -c conda-forge --no-deps botocore=1.43.107 ||
        echo "Continuing without botocore." >&2
fi

# Debian's kubectl is too old for kustomize's components. eng/test.sh puts this one on the PATH.
kubectl=$artifacts/kubectl
if [[ " $* " == *" tests "* && ! -d $kubectl/bin ]] && ! command -v kubectl > /dev/null && command -v micromamba > /dev/null; then
    echo "From conda-forge, into artifacts/: kubectl"
    [ "${INSTALL:-yes}" = no ] ||
        micromamba create -q -y -p "$kubectl" -c conda-forge 'kubernetes-client=1.34' ||
        echo "Continuing without kubectl." >&2
fi

polars=$artifacts/polars
if [[ " $* " == *" real-programs "* && ! -d $polars/bin ]] && command -v micromamba > /dev/null; then
    echo "From conda-forge, into artifacts/: polars"
    [ "${INSTALL:-yes}" = no ] || micromamba create -q -y -p "$polars" -c conda-forge polars ||
        echo "Continuing without polars." >&2
fi

# Debian has neither Helm nor the servers of Kubernetes.
kubernetes=$artifacts/kubernetes
tools=()
[[ " $* " != *" helm "* || -x $kubernetes/bin/helm ]] || tools=(kubernetes-client=1.34 kubernetes-helm)
[[ " $* " != *" kubernetes "* || -x $kubernetes/bin/kubelet ]] ||
    tools=(kubernetes-{client,server,node}=1.34 kubernetes-helm etcd coredns)
if [ ${#tools[@]} -gt 0 ]; then
    echo "From conda-forge, into artifacts/: ${tools[*]}"
    [ "${INSTALL:-yes}" = no ] || micromamba create -q -y -p "$kubernetes" -c conda-forge "${tools[@]}" ||
        echo "Continuing without them. Install micromamba, or put these programs on the PATH." >&2
fi

# RHEL 9's glibc, and just enough to run a script and .NET on it.
glibc=$artifacts/glibc-2.34
if [[ " $* " == *" systems "* && ! -d $glibc/bin ]]; then
    tools=(sysroot_linux-64=2.34 bash coreutils grep libstdcxx openssl=3)
    echo "From conda-forge, into artifacts/: ${tools[*]}"
    [ "${INSTALL:-yes}" = no ] || micromamba create -q -y -p "$glibc" -c conda-forge "${tools[@]}" ||
        echo "Continuing without them. Install micromamba." >&2
fi

wanted=()
if has_apt; then
    for package in "${OPTIONAL[@]}"; do present "$package" || wanted+=("$package"); done
fi

if [ ${#missing[@]} -eq 0 ] && [ ${#wanted[@]} -eq 0 ]; then
    [ "${INSTALL:-yes}" != no ] || echo "Nothing to install: ${PACKAGES[*]} are present. INSTALL=no: nothing was built."
    exit 0
fi

# Its name has the version in it: libicu72 in Debian 12. libicu-dev depends on the right one everywhere.
for i in "${!missing[@]}"; do
    [ "${missing[i]}" != libicu ] || missing[i]=libicu$(case $(. /etc/os-release; echo "${VERSION_ID:-}") in 11) echo 67 ;; 12) echo 72 ;; 13) echo 76 ;; 22.04) echo 70 ;; 24.04) echo 74 ;; *) echo -dev ;; esac)
done

echo "Debian packages to install: ${missing[*]}${wanted[*]:+ and, if available, ${wanted[*]}}"
echo "NuGet packages that the build may restore:$(sed -n 's/.*PackageVersion Include="\([^"]*\)".*/ \1/p' "$(dirname "$0")/../Directory.Packages.props" | tr -d '\n')"
if [ "${INSTALL:-yes}" = no ]; then
    echo "INSTALL=no: nothing was installed or built."
    exit 0
fi

if [ "$(id -u)" = 0 ]; then as_root=()
elif sudo -n true 2> /dev/null; then as_root=(sudo -n)
elif [ ${#missing[@]} -eq 0 ]; then
    echo "Not root: continuing without ${wanted[*]}." >&2
    exit 0
else
    echo "Not root. Run this, then make again:" >&2
    echo "  sudo apt-get update && sudo apt-get install -y --no-install-recommends ${missing[*]}" >&2
    exit 1
fi
export DEBIAN_FRONTEND=noninteractive
if [ ${#missing[@]} -gt 0 ]; then
    "${as_root[@]}" apt-get update -q
    "${as_root[@]}" apt-get install -q -y --no-install-recommends "${missing[@]}"
fi
if [ ${#wanted[@]} -gt 0 ]; then
    [ ${#missing[@]} -gt 0 ] || "${as_root[@]}" apt-get update -q || true
    # A Redis or memcached for comparison must not start to serve by itself.
    optional() { "${as_root[@]}" env RUNLEVEL=1 DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$@"; }
    # One call is much faster, but fails as a whole if a single package is unavailable.
    optional "${wanted[@]}" || for package in "${wanted[@]}"; do
        optional "$package" || echo "Continuing without $package." >&2
    done
fi
