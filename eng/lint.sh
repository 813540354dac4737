#!/bin/bash
# Runs shellcheck, clang-tidy, flake8 and ESLint on every source that eng/lint-exempt.txt does not list.
# usage: eng/lint.sh [FILE...]   With files, it checks those instead. Exit codes: 0 clean, 1 findings, 2 a linter is missing.
# JOBS=1 limits how many files clang-tidy checks at a time.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 2
ESLINT=10.17.0 ESLINT_RULES=10.0.1

files=("$@")
if [ $# -eq 0 ]; then
    # What a release left in tests/Rum.Silo/Cluster/Released is never edited.
    mapfile -t files < <(
        find . \( -name .git -o -name artifacts -o -path ./out -o -path './tests/Rum.Silo/Cluster/Released/*/*' \) -prune -o \
            -type f -regextype posix-extended -regex '.*\.(sh|c|cpp|py|js|mjs)' -printf '%P\n' |
            grep -vxFf eng/lint-exempt.txt | sort
    )
fi

status=0
# lint PATTERN COMMAND...: runs the command on the files whose names match.
lint() {
    local pattern=$1 chosen
    shift
    mapfile -t chosen < <(printf '%s\n' "${files[@]}" | grep -E "$pattern")
    [ ${#chosen[@]} -gt 0 ] || return 0
    "$@" "${chosen[@]}"
    case $? in
        0) ;;
        127) [ "$status" = 1 ] || status=2 ;;
        *) status=1 ;;
    esac
}

# shellcheck disable=SC2317 # called through lint
tidy() {
    printf '%s\n' "$@" | xargs -P "${JOBS:-$(nproc)}" -I{} \
        clang-tidy --quiet --config-file=.clang-tidy {} -- -D_GNU_SOURCE= -Iinclude -I/usr/include/lua5.4
}

# shellcheck disable=SC2317
eslint() {
    local place=artifacts/eslint-$ESLINT
    [ -x "$place/node_modules/.bin/eslint" ] ||
        npm install --prefix "$place" --no-save --no-audit --no-fund --loglevel=error \
            "eslint@$ESLINT" "@eslint/js@$ESLINT_RULES" > /dev/null || return 127
    # Undefined names are left to eng/typecheck.sh, which knows each script's environment.
    echo 'import js from "@eslint/js"; export default [js.configs.recommended, { rules: { "no-undef": "off" } }];' \
        > "$place/config.mjs"
    "$place/node_modules/.bin/eslint" --config "$place/config.mjs" --max-warnings 0 "$@"
}

lint '\.sh$' shellcheck --external-sources
lint '\.(c|cpp)$' tidy
lint '\.py$' flake8 --max-line-length 120
lint '\.m?js$' eslint
exit $status
