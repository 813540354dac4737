#!/bin/bash
# usage: eng/build-release.sh COMMIT   builds that release's rum and librum.so into artifacts/released/COMMIT, once
set -euo pipefail
cd "$(dirname "$0")/.."
built=$PWD/artifacts/released/${1:?usage: eng/build-release.sh COMMIT}
# A second caller waits for the first. Build servers outlive this script, so they must not inherit the lock.
mkdir -p artifacts/released
exec 9> "$built.lock"
flock 9
[ ! -d "$built" ] || exit 0
source=$(mktemp -d)
trap 'rm -rf "$source"' EXIT
git archive "$1" | tar -x -C "$source"
project=$source/apps/rum
# Where it was before 0.3.0.
[ -d "$project" ] || project=$source/Rum.Cli
# A release keeps its sources and packages, but is built for this checkout's .NET, so that one SDK is enough.
# That SDK has new warnings, and gives the shared library a prefix that releases before 0.4.0 do not expect.
prefix=$(grep -qs 'libRum\.Pager\.so' "$source/eng/Native.targets" && echo true || echo false)
cp global.json "$source/"
sed -i -e "s|<TargetFramework>.*|$(grep -o '<TargetFramework>.*' Directory.Build.props)|" \
    -e "s|<TreatWarningsAsErrors>.*|<UseNativeLibPrefix>$prefix</UseNativeLibPrefix>|" "$source/Directory.Build.props"
dotnet publish "$project" -p:RunAnalyzers=false -p:RumReadyToRun=false -o "$built.new" 9>&-
mv "$built.new" "$built"
