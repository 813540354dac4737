#!/bin/bash
# Adds the public members that are not recorded yet to each library's PublicAPI.Unshipped.txt. Review the diff.
set -euo pipefail
cd "$(dirname "$0")/.."
log=$(mktemp)
trap 'rm -f "$log"' EXIT
dotnet build Rum.slnx -c "${CONFIGURATION:-Release}" -nologo -v:quiet -p:TreatWarningsAsErrors=false > "$log" ||
    { cat "$log"; exit 1; }
sed -nE "s|.* RS0016: Symbol '(.*)' is not part of the declared public API.* \[(.*)/[^/]*\.csproj\]\$|\2 \1|p" "$log" |
    sort -u |
    while read -r folder member; do
        echo "$member" | tee -a "$folder/PublicAPI.Unshipped.txt"
    done
