#!/bin/bash
# Makes out/packages/rum_VERSION_linux-x64.tar.gz of what is built: an installation with its own .NET runtime.
set -euo pipefail
cd "$(dirname "$0")/.."
version=$(eng/version.sh)
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
tree=$stage/rum-$version archive=out/packages/rum_${version}_linux-x64.tar.gz
make --no-print-directory install DESTDIR="$stage" PREFIX=/usr/local > /dev/null
mv "$stage/usr/local" "$tree"
cp -r docs README.md CHANGELOG.md "$tree/share/doc/rum/"
# Distributions give Lua's library different names.
rm -f "$tree/bin/rum-lua"

# The runtime that this build was compiled and tested with, where eng/program.sh looks first.
dotnet=$(dirname "$(readlink -f "$(command -v dotnet)")") runtime=$tree/lib/rum/dotnet
for part in host/fxr shared/Microsoft.NETCore.App shared/Microsoft.AspNetCore.App; do
    mkdir -p "$runtime/$part"
    cp -rL "$(find "$dotnet/$part" -mindepth 1 -maxdepth 1 -name '11.*' | sort -V | tail -1)" "$runtime/$part/"
done
cp "$dotnet"/{dotnet,LICENSE.txt,ThirdPartyNotices.txt} "$runtime/"

glibc=$(eng/glibc.sh "$tree") || [ $? = 1 ]
mkdir -p out/packages
tar -C "$stage" --sort=name --owner=0 --group=0 --mode=u+rwX,go+rX,go-w -czf "$archive" "rum-$version"
echo "$archive: $(du -m "$archive" | cut -f1) MB, for glibc $glibc or later"
