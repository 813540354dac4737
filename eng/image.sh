#!/bin/bash
# Makes out/packages/rum_VERSION_image.tar of what is built: an OCI image that docker load, podman load and ctr import read, made without any of them
# (its form: https://github.com/opencontainers/image-spec/blob/main/image-layout.md).
set -euo pipefail
cd "$(dirname "$0")/.."
version=$(eng/version.sh)
created=$(git log -1 --format=%ct 2> /dev/null || date +%s)
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
chmod 755 "$stage"
mkdir -p "$stage/system" "$stage/rum" "$stage/image/blobs/sha256" out/packages

# Debian's libraries: what .NET, the servers and the cards' drivers load. No package is configured: there is no shell, and no user but ours.
# The only other program is cp, with which an init container gives the libraries to a job (docs/using/jobs.md).
packages=base-files,netbase,libc6,libstdc++6,libssl3,zlib1g,coreutils
[ ! -e out/lib/librum_dpdk.so ] || packages+=,$(eng/dpdk-packages.sh)
mmdebstrap --quiet --variant=extract --hook-dir=/usr/share/mmdebstrap/hooks/merged-usr --include="$packages" "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$stage/debian.tar" > "$stage/log" 2>&1 || { cat "$stage/log" >&2; exit 1; }
tar -C "$stage/system" -xf "$stage/debian.tar" --wildcards ./bin ./lib ./lib64 ./sbin ./usr/bin/cp './usr/lib*/*' ./etc/os-release './etc/protocols' './etc/services' './usr/share/doc/*/copyright' --exclude='*/libexec/coreutils' --exclude='*/gconv' --exclude='*/systemd' --exclude='*/udev'
mkdir -p "$stage"/system/{dev,etc,proc,run,sys,tmp,usr/bin,usr/sbin,var/lib/rum}
chmod 1777 "$stage/system/tmp"
echo 'rum:x:7400:7400::/var/lib/rum:/nonexistent' > "$stage/system/etc/passwd"
echo 'rum:x:7400:' > "$stage/system/etc/group"
echo 'hosts: files dns' > "$stage/system/etc/nsswitch.conf"

# The runtime that this build was compiled and tested with, once for all servers.
dotnet=$(dirname "$(readlink -f "$(command -v dotnet)")")
for part in host/fxr shared/Microsoft.NETCore.App shared/Microsoft.AspNetCore.App; do
    mkdir -p "$stage/system/usr/share/dotnet/$part"
    cp -r "$(find "$dotnet/$part" -mindepth 1 -maxdepth 1 -name '11.*' | sort -V | tail -1)" "$stage/system/usr/share/dotnet/$part/"
done

make --no-print-directory install DESTDIR="$stage/rum" PREFIX=/usr > /dev/null
rm -rf "$stage"/rum/usr/{include,lib/{pkgconfig,systemd,udev,sysctl.d},share/rum,bin/rum-lua}
find "$stage/rum" -name '*.pdb' -delete -o -name '*.xml' -delete
for server in rum rum-kvs rum-s3; do
    # Not the script that looks for a runtime.
    ln -sf "../lib/$server/$server" "$stage/rum/usr/bin/$server"
    ln -f "$stage"/rum/usr/lib/librum*.so "$stage/rum/usr/lib/$server/"
done

# Prints the digest of a file that is now a part of the image.
blob() {
    local digest
    digest=$(sha256sum "$1" | cut -d' ' -f1)
    mv "$1" "$stage/image/blobs/sha256/$digest"
    echo "$digest"
}
size() { stat -c %s "$stage/image/blobs/sha256/$1"; }

diffs=() layers=() archived=()
for part in system rum; do
    own=(tar -C "$stage/$part" --sort=name --mtime="@$created" --numeric-owner)
    "${own[@]}" --owner=0 --group=0 --exclude=./var/lib/rum -cf "$stage/layer" .
    [ ! -d "$stage/$part/var/lib/rum" ] || "${own[@]}" --owner=7400 --group=7400 -rf "$stage/layer" ./var/lib/rum
    diffs+=("\"sha256:$(sha256sum "$stage/layer" | cut -d' ' -f1)\"")
    gzip -n "$stage/layer"
    layer=$(blob "$stage/layer.gz")
    layers+=("{\"mediaType\":\"application/vnd.oci.image.layer.v1.tar+gzip\",\"digest\":\"sha256:$layer\",\"size\":$(size "$layer")}")
    archived+=("\"blobs/sha256/$layer\"")
done
list() { local IFS=,; echo "[$*]"; }

# Docker alone reads the health check. The settings are variables: RUM_SILO_MACHINES, RUM_SILO_MEMORY ...
cat > "$stage/config" << JSON
{"architecture":"amd64","os":"linux","created":"$(date -u -d "@$created" +%FT%TZ)",
"config":{"User":"7400:7400","WorkingDir":"/var/lib/rum","Env":["PATH=/usr/bin","DOTNET_EnableDiagnostics=0"],"Cmd":["rum","silo","run"],"StopSignal":"SIGTERM",
"ExposedPorts":{"7400/udp":{},"7420/tcp":{},"7480/tcp":{}},"Healthcheck":{"Test":["CMD","rum","health"],"Interval":30000000000,"Timeout":10000000000,"StartPeriod":60000000000},
"Labels":{"org.opencontainers.image.title":"RUM, remote memory","org.opencontainers.image.version":"$version","org.opencontainers.image.licenses":"Apache-2.0 AND ISC"}},
"rootfs":{"type":"layers","diff_ids":$(list "${diffs[@]}")}}
JSON
config=$(blob "$stage/config")
cat > "$stage/manifest" << JSON
{"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json",
"config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":"sha256:$config","size":$(size "$config")},"layers":$(list "${layers[@]}")}
JSON
manifest=$(blob "$stage/manifest")
cat > "$stage/image/index.json" << JSON
{"schemaVersion":2,"manifests":[{"mediaType":"application/vnd.oci.image.manifest.v1+json","digest":"sha256:$manifest","size":$(size "$manifest"),
"annotations":{"org.opencontainers.image.ref.name":"$version","io.containerd.image.name":"localhost/rum:$version"}}]}
JSON
echo '{"imageLayoutVersion":"1.0.0"}' > "$stage/image/oci-layout"
# For Docker before version 25.
echo "[{\"Config\":\"blobs/sha256/$config\",\"RepoTags\":[\"localhost/rum:$version\"],\"Layers\":$(list "${archived[@]}")}]" > "$stage/image/manifest.json"
tar -C "$stage/image" --sort=name --mtime="@$created" --owner=0 --group=0 -cf "out/packages/rum_${version}_image.tar" .
echo "localhost/rum:$version: out/packages/rum_${version}_image.tar, $(du -m "out/packages/rum_${version}_image.tar" | cut -f1) MB"
