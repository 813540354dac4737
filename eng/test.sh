#!/bin/bash
# Builds and runs the tests that this machine can run: without those of the kind "long", with LONG=only just those, and
# with RUM_SOAK=1 all. The last line is "RESULT: N passed, N failed, N skipped"; the exit code is 0 only when something
# ran and nothing failed. MODULES="Kvs S3" selects folders of tests/.
set -uo pipefail
cd "$(dirname "$0")/.."
. eng/steps.sh

# Those that take longest begin, so that none runs alone in the end. What nobody has put here comes last.
modules=$({ printf '%s\n' Cluster Native Kvs Simulation Orleans Client S3 Dpdk; ls tests/*/Rum.*.Tests.csproj | sed 's|.*/Rum\.\(.*\)\.Tests\.csproj|\1|'; } | awk '!seen[$0]++')
for module in ${MODULES:-}; do
    grep -qxF -e "$module" <<< "$modules" && continue
    echo "MODULES: there is no module $module. Choose from: ${modules//$'\n'/ }" >&2
    exit 2
done
[ -z "${MODULES:-}" ] || modules=$(grep -xF -e "${MODULES// /$'\n'}" <<< "$modules")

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
    # Last, since a CI may show no more than the end.
    if [ -s "$failures" ]; then
        echo
        echo "Failed, and how:"
        sed 's/^/  /' "$failures"
    fi
    [ $((passed + failed)) -gt 0 ] || { echo "No test ran."; failed=1; }
    echo "RESULT: $passed passed, $failed failed, $skipped skipped" | tee artifacts/test/result.txt
    [ "$failed" -eq 0 ] || exit 1
    exit 0
}

# Hundreds of .NET processes are started that end within seconds. Mapping code twice, so that no page can be written and
# run, and counting how code behaves, so as to compile it once more, are a tenth of their processor time; make soak has
# them as users do.
[ -n "${RUM_SOAK:-}" ] || export DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0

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
if [ "${INSTALL:-yes}" = no ]; then exec eng/install.sh tests; fi
step "Packages" eng/install.sh tests || { fail "packages"; finish; }

# The formatter and the linters run alongside the build, of which they need nothing. make test-long leaves them out.
if [ "${LONG:-}" != only ]; then
    { dotnet tool restore && dotnet csharpier check .; } > artifacts/test/formatter.log 2>&1 &
    formatter=$!
    if command -v npm > /dev/null; then
        eng/typecheck.sh > artifacts/test/types.log 2>&1 &
        types=$!
    else
        missing "type check of the HTTP pages: npm is missing"
    fi
    eng/lint.sh > artifacts/test/lint.log 2>&1 &
    linters=$!
fi

# check PROCESS LOG WHAT: how a check ended that runs beside.
check() {
    if wait "$1"; then
        passed=$((passed + 1))
    else
        cat "$2"
        fail "$3"
    fi
}

step "Build" make --no-print-directory -j "$(nproc)" all || { fail "build"; finish; }
if [ "${LONG:-}" != only ]; then
    check "$formatter" artifacts/test/formatter.log "formatter: run make format"
    [ -z "${types:-}" ] || check "$types" artifacts/test/types.log "type check of the HTTP pages"
    wait "$linters"
    case $? in
        0) passed=$((passed + 1)) ;;
        2) missing "linters: $(tail -n 1 artifacts/test/lint.log)" ;;
        *) cat artifacts/test/lint.log; fail "linters: run make lint" ;;
    esac
    # From 2.38 on, glibc's headers replace strtol and scanf with new symbols in every program.
    if [ "$(getconf GNU_LIBC_VERSION | cut -d. -f2)" -ge 38 ]; then
        missing "symbol versions: this machine's glibc is too new to build for 2.34"
    else
        eng/glibc.sh out/bin out/lib > artifacts/test/glibc.log 2>&1 &
        check $! artifacts/test/glibc.log "symbol versions: a native file needs a newer glibc than 2.34"
    fi
fi

if [ -n "${RUM_SOAK:-}" ] && [ -z "${MODULES:-}" ]; then
    if step "Packages in an empty project" eng/packages.sh; then passed=$((passed + 1)); else fail "packages in an empty project"; fi
fi

# The test processes and the servers get the settings that rum itself has: a method is optimized after 1,000 calls
# (hexadecimal here) instead of 30, and idle workers of the thread pool do not spin. make soak keeps the defaults.
[ -n "${RUM_SOAK:-}" ] || export DOTNET_TC_CallCountThreshold=3E8 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0

# run_module NAME: its tests, with the whole output and the exit code in artifacts/test.
run_module() {
    local which=(--filter-not-trait kind=long)
    # 8: the module has no such test.
    [ "${LONG:-}" != only ] || which=(--filter-trait kind=long --ignore-exit-code 8)
    [ -z "${RUM_SOAK:-}" ] || which=()
    dotnet test --test-modules "artifacts/bin/Rum.$1.Tests/${CONFIGURATION,,}/Rum.$1.Tests.dll" --no-ansi --output Detailed --no-progress "${which[@]}" 2>&1 \
        | tee "artifacts/test/$1.log" | grep --line-buffered -Ev '^passed |^  from '
    echo "${PIPESTATUS[0]}" > "artifacts/test/$1.code"
}
export -f run_module
export CONFIGURATION=${CONFIGURATION:-Release}


# Three at a time on two processors: most tests wait for processes. The long forms of one module keep all processors
# busy, and beside two others a request that passes several threads takes tens of milliseconds.
together=3
[ -z "${RUM_SOAK:-}" ] || together=1
export RUM_TEST_CORES=$PWD/artifacts/test/cores
rm -rf artifacts/test/*.code "$RUM_TEST_CORES"
step "Tests" xargs -P $together -I{} bash -c 'run_module {}' <<< "$modules"
log=artifacts/test/dotnet.log
: > "$log"
for module in $modules; do
    cat "artifacts/test/$module.log" >> "$log"
    # 2: tests have failed, which are counted below.
    code=$(cat "artifacts/test/$module.code" 2> /dev/null)
    # On SIGTERM, dotnet test exits with 0 and prints no summary.
    if [[ $code == [02] ]] && grep -q '^Test run summary: ' "artifacts/test/$module.log"; then continue; fi
    fail "tests/$module did not finish: dotnet test exited with code ${code:-unknown}"
    # Nobody names the tests that were running then.
    grep -E '^(passed|failed) ' "artifacts/test/$module.log" | tail -3 | cut -c1-180 | sed 's/^/  before that: /' >> "$failures"
done
# Each module ends with a summary of its own.
count() { awk -v what="$1:" '/^Running tests from / { ended = 0 } /^Test run summary: / { ended = 1 } ended && $1 == what { all += $2 } END { print all + 0 }' "$log"; }
passed=$((passed + $(count succeeded)))
failed=$((failed + $(count failed)))
skipped=$((skipped + $(count skipped)))
# "skipped NAME", then indented lines: where it is from, and the reason.
awk '/^skipped /{ name = $2; next } name != "" && /^  from /{ next } name != "" && /^  /{ sub(/^ +/, ""); print name ": " $0 } { name = "" }' "$log" >> "$skips"
# "failed NAME (time)", or the exit code of tests that didn't end by themselves; then indented lines. Of ten failures six lines each, of 200 characters.
awk '/^   \.\.\. / || /^  from / { next }
    /^failed / || (/^Exit code: / && $3 != 2) { lines = 0; if (++n <= 10) print substr(/^E/ ? last ": " $0 : substr($0, 8), 1, 200); next }
    n > 0 && lines >= 0 && /^  / { if (n <= 10 && ++lines <= 6) print substr($0, 1, 200); next }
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
    | sort -rn | head -20
[ -n "${LONG:-}${RUM_SOAK:-}" ] || printf '\nThe long scenarios were not run: make test-long\n'
[ -z "${MODULES:-}" ] || printf '\nOnly these modules were run: %s\n' "$MODULES"
finish
