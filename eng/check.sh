#!/bin/bash
# make lint: the formatter, the type check of the HTTP pages, the linters, the C# analyzers and the lock files.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
. eng/steps.sh

if [ "${INSTALL:-yes}" = no ]; then exec eng/install.sh lint; fi
logged Packages eng/install.sh lint || exit

# As in eng/test.sh: these two features of the runtime cost short processes more than they gain.
export DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0

failed=()
logged Formatter bash -c 'dotnet tool restore && dotnet csharpier check .' &
formatter=$!
logged Types eng/typecheck.sh &
types=$!
logged Linters eng/lint.sh &
linters=$!
logged Analyzers env RunAnalyzers=true dotnet build Rum.slnx -c "${CONFIGURATION:-Release}" -nologo -v:quiet ||
    failed+=("the C# analyzers")
# The build has restored. Another SDK changes the versions of its own packages, which is no mistake.
packages() { jq 'del(.dependencies[]["Microsoft.NET.ILLink.Tasks", "Microsoft.AspNetCore.App.Internal.Assets"])'; }
stale=$(git diff --name-only -- '*packages.lock.json' | while read -r file; do
    cmp -s <(packages < "$file") <(git show ":$file" | packages) || echo "$file"
done | paste -sd' ')
[ -z "$stale" ] || failed+=("the lock files: review and git add $stale")
wait "$formatter" || failed+=("the formatter: run make format")
wait "$types" || failed+=("the type check of the HTTP pages")
wait "$linters" || failed+=("the linters")
for check in "${failed[@]}"; do echo "FAILED: $check"; done
echo "RESULT: $((5 - ${#failed[@]})) passed, ${#failed[@]} failed, 0 skipped" | tee artifacts/test/result.txt
[ ${#failed[@]} -eq 0 ]
