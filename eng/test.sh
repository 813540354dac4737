#!/bin/bash
# usage: eng/test.sh short|long|soak
# Builds and runs the tests that tests/short.txt lists, all others, or both in their long forms. The last line is
# "RESULT: N passed, N failed, N skipped"; the exit code is 0 only when something ran and nothing failed.
# MODULES="Kvs S3" selects projects in tests/. LIST=yes prints the tests of the existing build instead,
# and BUILD=no runs them without building.
set -uo pipefail
cd "$(dirname "$0")/.."
. eng/steps.sh

export tier=${1:-} CONFIGURATION=${CONFIGURATION:-Release}
case $tier in
    short) packages= ;;
    long) packages=tests ;;
    soak) packages=tests; export RUM_SOAK=1 ;;
    *) echo "usage: eng/test.sh short|long|soak" >&2; exit 2 ;;
esac

# Those that run one test at a time begin, beside Cluster, which uses the CPU time that they leave. The short ones that
# keep all processors busy come last, and after them any that is not listed here.
order=(Cluster Orleans Client Web Native Dpdk Kvs S3 Simulation Unit Transport Stress)
modules=$({ printf '%s\n' "${order[@]}"; find tests -name "Rum.*.Tests.csproj" | sed 's|.*/Rum\.\(.*\)\.Tests\.csproj|\1|'; } | awk '!seen[$0]++')
for module in ${MODULES:-}; do
    grep -qxF -e "$module" <<< "$modules" && continue
    echo "MODULES: there is no module $module. Choose from: ${modules//$'\n'/ }" >&2
    exit 2
done
[ -z "${MODULES:-}" ] || modules=$(grep -xF -e "${MODULES// /$'\n'}" <<< "$modules")
if [ "$tier" = short ]; then
    modules=$(grep -xFf <(cut -d' ' -f1 tests/short.txt) <<< "$modules") ||
        { echo "make test has no test of $MODULES. Run: make test-long MODULES=\"$MODULES\"" >&2; exit 2; }
fi

# parts_of MODULE: the filters cannot say "long, or not listed", so the long tier runs a listed module in two parts.
parts_of() { if [ "$tier" = long ] && grep -q "^$1 " tests/short.txt; then echo 2; else echo 1; fi; }

# each_part MODULE COMMAND: calls COMMAND ASSEMBLY FILTER... for each part of the module that is in this tier.
each_part() {
    local assembly=artifacts/bin/Rum.$1.Tests/${CONFIGURATION,,}/Rum.$1.Tests.dll short
    mapfile -t short < <(awk -v module="$1" '$1 == module { print $2 }' tests/short.txt)
    case $tier/$(parts_of "$1") in
        short/1) "$2" "$assembly" --filter-not-trait kind=long --filter-method "${short[@]}" ;;
        long/2)
            # 8: the module has no such test.
            "$2" "$assembly" --ignore-exit-code 8 --filter-not-trait kind=long --filter-not-method "${short[@]}"
            "$2" "$assembly" --ignore-exit-code 8 --filter-trait kind=long
            ;;
        *) "$2" "$assembly" ;;
    esac
}

if [ "${LIST:-}" = yes ]; then
    list_part() { dotnet test --test-modules "$@" --no-ansi --list-tests | sed -n 's/^  \(Rum\.\)/\1/p'; }
    for module in $modules; do each_part "$module" list_part; done
    exit
fi

passed=0 failed=0 skipped=0
skips=artifacts/test/skipped.txt failures=artifacts/test/failed.txt
mkdir -p artifacts/test
: > "$skips"
: > "$failures"

finish() {
    if [ -s "$skips" ]; then
        echo
        echo "Skipped, and why:"
        sed 's/^/  /' "$skips"
    fi
    if [ "$tier" = short ]; then
        echo
        echo "Left to other targets:"
        echo "  make lint       the formatter, the C# analyzers and the linters"
        echo "  make test-long  the full tests of each feature, failures, upgrades, DPDK, browsers and third-party clients"
    fi
    # Last, since a CI may show no more than the end.
    if [ -s "$failures" ]; then
        echo
        echo "Failed, and how:"
        sed 's/^/  /' "$failures"
    fi
    [ $((passed + failed)) -gt 0 ] || { echo "No test ran."; failed=1; }
    report_result "$passed" "$failed" "$skipped"
    [ "$failed" -eq 0 ] || exit 1
    exit 0
}

# make soak keeps the runtime's defaults, as users do.
[ -n "${RUM_SOAK:-}" ] || tune_short_processes

fail() {
    echo "FAILED: $1"
    echo "$1" >> "$failures"
    failed=$((failed + 1))
}

# missing WHAT: a skip, or with CI=true a failure.
missing() {
    if [ "${CI:-}" = true ]; then
        fail "$1, and CI=true forbids skipping"
    else
        skipped=$((skipped + 1))
        echo "$1" >> "$skips"
    fi
}

PATH=$PATH:$PWD/artifacts/kubectl/bin
if [ "${INSTALL:-yes}" = no ]; then exec eng/install.sh $packages; fi
logged Packages eng/install.sh $packages || { fail "packages"; finish; }

# Built beside the solution and the first tests, which leave CPU time unused. The upgrade tests wait for it.
newest=$(sed -n 's/.* Newest = "\(.*\)";/\1/p' tests/Rum.Silo/Cluster/Released/ReleaseBuilds.cs) release=
if [[ $tier != short && $modules == *Cluster* ]] && git cat-file -e "$newest" 2> /dev/null; then
    logged Release eng/build-release.sh "$newest" &
    release=$!
fi

# The solution without the test modules that will not run. The analyzers are left to make lint.
projects=$(grep -o '"[^"]*\.csproj"' Rum.slnx | awk -v wanted="/Rum[.](${modules//$'\n'/|})[.]Tests" '!/Tests\.csproj/ || $0 ~ wanted' | paste -sd,)
echo "{ \"solution\": { \"path\": \"../../Rum.slnx\", \"projects\": [$projects] } }" > artifacts/test/Selected.slnf
[ "${BUILD:-yes}" = no ] ||
    logged Build env RunAnalyzers="${RunAnalyzers:-false}" make --no-print-directory -j "$(nproc)" all SOLUTION=artifacts/test/Selected.slnf ||
    fail "build"
await_release() { [ -z "$release" ] || wait "$release" || fail "build of release $newest"; }
[ "$failed" -eq 0 ] || { await_release; finish; }

if [ "$tier" != long ]; then
    # From 2.38 on, glibc's headers replace strtol and scanf with new symbols in every program.
    if [ "$(getconf GNU_LIBC_VERSION | cut -d. -f2)" -ge 38 ]; then
        missing "symbol versions: this machine's glibc is too new to build for 2.34"
    elif into_log artifacts/test/glibc.log eng/glibc.sh out/bin out/lib; then
        passed=$((passed + 1))
    else
        fail "symbol versions: a native file needs a newer glibc than 2.34"
    fi
fi

if [ -n "${RUM_SOAK:-}" ] && [ -z "${MODULES:-}" ]; then
    if step "Packages in an empty project" eng/packages.sh; then passed=$((passed + 1)); else fail "packages in an empty project"; fi
fi

# count WHAT LOG: each part of a module ends with a summary of its own.
count() { awk -v what="$1:" '/^Running tests from / { ended = 0 } /^Test run summary: / { ended = 1 } ended && $1 == what { all += $2 } END { print all + 0 }' "$2"; }

run_part() {
    # An upper limit for the modules that have a TestPacer. Many of their tests wait for a timeout.
    local threads=1x
    [[ $tier != long || ! $module =~ ^(Cluster|Native|Kvs|S3|Dpdk)$ ]] || threads=4x
    dotnet test --test-modules "$@" --max-threads $threads --no-ansi --output Detailed --no-progress --print-max-string-length 800 2>&1
    echo $? >> "artifacts/test/$module.code"
}

# run_module NAME: its tests, with the whole output and the exit codes in artifacts/test. Failures are shown at once.
run_module() {
    local module=$1 log=artifacts/test/$1.log
    # Most servers of these modules end before optimizing their code again has paid: a tenth of their processor time.
    # Counting calls therefore begins after 2 s without new code instead of 0.1 s, and goes to 10,000 (both hexadecimal).
    [[ $tier != long || ! $module =~ ^(Cluster|Native|Orleans|Web|Kvs|S3|Dpdk)$ ]] ||
        export DOTNET_TC_CallCountingDelayMs=7D0 DOTNET_TC_CallCountThreshold=2710
    # These two test Orleans and its dashboard.
    [[ ! $module =~ ^(Orleans|Web)$ ]] || unset RUM_TEST_PLANE
    each_part "$module" run_part | tee "$log" | sed -un '/^[^ ]/h; G; s/\nfailed .*//p'
    echo "$module: $(count succeeded "$log") passed, $(count failed "$log") failed, $(count skipped "$log") skipped in $SECONDS s"
}
export -f count parts_of each_part run_part run_module

# Several modules at a time, since most tests wait for processes. The long forms of one module keep all processors
# busy, and beside two others a request that passes several threads takes tens of milliseconds.
together=3
[ "$tier" != soak ] || together=1
export RUM_TEST_CORES=$PWD/artifacts/test/cores
rm -rf artifacts/test/*.code "$RUM_TEST_CORES"
STEP_SECONDS=60 STEP_TITLE=${modules//$'\n'/ } step "Tests" xargs -P $together -I{} bash -c 'run_module {}' <<< "$modules"
await_release
log=artifacts/test/dotnet.log
: > "$log"
for module in $modules; do
    parts=$(parts_of "$module")
    cat "artifacts/test/$module.log" >> "$log"
    # 2: tests have failed, which are counted below.
    code=$(paste -sd" " "artifacts/test/$module.code" 2> /dev/null)
    # On SIGTERM, dotnet test exits with 0 and prints no summary.
    summaries=$(grep -c '^Test run summary: ' "artifacts/test/$module.log")
    if [[ "$code " =~ ^([02] ){$parts}$ && $summaries == "$parts" ]]; then continue; fi
    fail "$module did not finish: dotnet test exited with code ${code:-unknown}"
    # Nobody names the tests that were running then.
    grep -E '^(passed|failed) ' "artifacts/test/$module.log" | tail -3 | cut -c1-180 | sed 's/^/  before that: /' >> "$failures"
done
passed=$((passed + $(count succeeded "$log")))
failed=$((failed + $(count failed "$log")))
skipped=$((skipped + $(count skipped "$log")))
# "skipped NAME", then indented lines: where it is from, and the reason.
awk '/^skipped /{ name = substr($0, 9); next } name != "" && /^  from /{ next } name != "" && /^  /{ sub(/^ +/, ""); print name ": " $0 } { name = "" }' "$log" >> "$skips"
# "failed NAME (time)", or the exit code of tests that didn't end by themselves; then indented lines. Of ten failures six lines each, of 1,000 characters.
awk '/^   \.\.\. / || /^  from / { next }
    /^failed / || (/^Exit code: / && $3 != 2) { lines = 0; if (++n <= 10) print substr(/^E/ ? last ": " $0 : substr($0, 8), 1, 200); next }
    n > 0 && lines >= 0 && /^  / { if (n <= 10 && ++lines <= 6) print substr($0, 1, 1000); next }
    { lines = -1; last = $0 }
    END { if (n > 10) print "and " n - 10 " more: " FILENAME }' "$log" >> "$failures"
# Tests that passed may have crashed a program on purpose. A fixture's process belongs to no single test.
for folder in "$RUM_TEST_CORES"/*; do
    if compgen -G "$folder/core*" > /dev/null && [ "$failed" -gt 0 ] &&
        { [ "${folder##*/}" = fixtures ] || grep -qF "failed ${folder##*/}" "$log"; }; then
        echo "A core dump is in ${folder#"$PWD/"}" >> "$failures"
    else
        rm -rf "$folder"
    fi
done
echo
echo "The slowest tests:"
# "passed NAME (1m 02s 345ms)"; each part may be absent.
sed -nE 's/^(passed|failed) (.*) \(([0-9hms ]+)\)$/\3\t\2/p' "$log" \
    | awk -F'\t' '{ s = 0; n = split($1, parts, " "); for (i = 1; i <= n; i++) s += parts[i] * (parts[i] ~ /ms$/ ? 0.001 : parts[i] ~ /h$/ ? 3600 : parts[i] ~ /m$/ ? 60 : 1); printf "%8.1f s  %s\n", s, $2 }' \
    | sort -rn | awk -v most="$([ "$tier" = short ] && echo 3 || echo 20)" 'NR <= most { print substr($0, 1, 200) }'
[ -z "${MODULES:-}" ] || printf '\nOnly these modules were run: %s\n' "$MODULES"
finish
