# step "Name" command...: runs a command under a heading; says every 8 s that it is still at it. Steps inside of steps leave that to the outermost.
step() {
    local name=$1 begun=$SECONDS code ticker
    shift
    echo "== $name: ${STEP_TITLE:-$*}"
    if [ -n "${INSIDE_STEP:-}" ]; then
        "$@"
        code=$?
    else
        # sleep must not hold the output open when the loop is killed.
        while sleep "${STEP_SECONDS:-8}" > /dev/null 2>&1; do echo "   ... $name: $((SECONDS - begun)) s"; done &
        ticker=$!
        STEP_TITLE= INSIDE_STEP=1 "$@"
        code=$?
        kill "$ticker" 2> /dev/null
        wait "$ticker" 2> /dev/null
    fi
    echo "== $name: $([ "$code" -eq 0 ] && echo ok || echo "failed (exit $code)") after $((SECONDS - begun)) s"
    return "$code"
}

# logged NAME command...: a step whose output goes to artifacts/test/NAME.log, and is shown only if it fails.
logged() {
    mkdir -p artifacts/test
    STEP_SECONDS=60 STEP_TITLE="see artifacts/test/$1.log" step "$1" into_log "artifacts/test/$1.log" "${@:2}"
}

into_log() { "${@:2}" > "$1" 2>&1 || { cat "$1"; return 1; }; }

# report_result PASSED FAILED SKIPPED: the last line of a target. .ci/run adds up those in the file that RESULTS names.
report_result() { echo "RESULT: $1 passed, $2 failed, $3 skipped" | tee -a "${RESULTS:-/dev/null}"; }

# Builds and tests start hundreds of .NET processes that end within seconds. Mapping code twice, so that no page can be
# written and run, and counting how code behaves, so as to compile it once more, are a tenth of their processor time.
# The other two are settings that rum itself has: a method is optimized after 1,000 calls (hexadecimal here) instead of
# 30, and idle workers of the thread pool do not spin.
tune_short_processes() {
    export DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0
    export DOTNET_TC_CallCountThreshold=3E8 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
}
