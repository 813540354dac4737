#!/bin/bash
# usage: eng/version.sh        prints RUM's version
#        eng/version.sh X.Y.Z  sets it, also in the manifests and the manual, which cannot read it at build time
set -euo pipefail
cd "$(dirname "$0")/.."
if [ $# -eq 0 ]; then
    sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' Directory.Build.props
elif [[ $1 =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]]; then
    sed -i "s|<Version>.*</Version>|<Version>$1</Version>|" Directory.Build.props
    find README.md docs k8s \( -name '*.md' -o -name '*.yaml' \) \
        -exec sed -i -E "s/(rum[-_:])[0-9]+\.[0-9]+\.[0-9]+/\1$1/g" {} +
    sed -i -E "s/^(version|appVersion): .*/\1: $1/" k8s/chart/Chart.yaml
else
    echo "eng/version.sh: '$1' is not a version such as 1.2.3" >&2
    exit 2
fi
