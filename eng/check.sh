#!/bin/bash
# make lint: the formatter, the type check of the HTTP pages, the linters, the C# analyzers and the lock files.
# CHECKS="formatter linters" selects some of them.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
. eng/steps.sh

known="formatter types linters analyzers"
read -ra checks <<< "${CHECKS:-$known}"
for check in "${checks[@]}"; do
    [[ " $known " == *" $check "* ]] && continue
    echo "CHECKS: there is no check $check. Choose from: $known" >&2
    exit 2
done
wanted() { [[ " ${checks[*]} " == *" $1 "* ]]; }

if [ "${INSTALL:-yes}" = no ]; then exec eng/install.sh lint; fi
logged Packages eng/install.sh lint || exit
tune_short_processes

failed=()
declare -A running
if wanted formatter; then
    logged Formatter bash -c 'dotnet tool restore && dotnet csharpier check .' &
    running[$!]="the formatter: run make format"
fi
if wanted types; then
    logged Types eng/typecheck.sh &
    running[$!]="the type check of the HTTP pages"
fi
if wanted linters; then
    logged Linters eng/lint.sh &
    running[$!]="the linters"
fi

# Another SDK changes the versions of its own packages, which is no mistake.
packages() { jq 'del(.dependencies[]["Microsoft.NET.ILLink.Tasks", "Microsoft.AspNetCore.App.Internal.Assets"])'; }
stale_locks() {
    git diff --name-only -- '*packages.lock.json' | while read -r file; do
        cmp -s <(packages < "$file") <(git show ":$file" | packages) || echo "$file"
    done | paste -sd' '
}
if wanted analyzers; then
    # The build's restore rewrites the lock files that are out of date.
    if logged Analyzers env RunAnalyzers=true dotnet build Rum.slnx -c "${CONFIGURATION:-Release}" -nologo -v:quiet; then
        stale=$(stale_locks)
        [ -z "$stale" ] || failed+=("the lock files: review and git add $stale")
    else
        failed+=("the C# analyzers")
    fi
fi

for process in "${!running[@]}"; do wait "$process" || failed+=("${running[$process]}"); done
for check in "${failed[@]}"; do echo "FAILED: $check"; done
report_result $((${#checks[@]} - ${#failed[@]})) ${#failed[@]} 0
[ ${#failed[@]} -eq 0 ]
