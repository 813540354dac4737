#!/bin/bash
# make test-sanitizers: runs the tests of the C code again, on builds of it with AddressSanitizer and UBSan. It needs the
# test modules that make has built. The last line is "RESULT: N passed, N failed, 0 skipped", with one for each part.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
. eng/steps.sh

place=$PWD/artifacts/sanitized
rm -rf "$place"
mkdir -p "$place/path"
# The tests that compile C themselves find this one too.
printf '#!/bin/sh\nunset LD_PRELOAD\nexec %s -fsanitize=address,undefined -fno-sanitize-recover=all "$@"\n' \
    "$(command -v gcc)" > "$place/path/gcc"
chmod +x "$place/path/gcc"
runtime=$(gcc -print-file-name=libasan.so)
PATH=$place/path:$PATH
# Reports need only line numbers. Full debug information makes the ciphers compile almost three times as long.
compile=(gcc -std=gnu11 -D_GNU_SOURCE -O1 -g1)

built() { echo "artifacts/bin/Rum.$1.Tests/release"; }

# copy_without MODULE FILE: hard links to the module's other files.
copy_without() { cp -al "$(built "$1")" "$place/$1" && rm "$place/$1/$2"; }

ciphers() {
    copy_without Transport librum_seal.so &&
        "${compile[@]}" -fPIC -shared -o "$place/Transport/librum_seal.so" Rum.FastPath/Keys/Native/*.c -l:libsodium.a \
            -Wl,--exclude-libs,libsodium.a &&
        LD_PRELOAD=$runtime dotnet "$place/Transport/Rum.Transport.Tests.dll" \
            -class '*.AegisTests' -class '*VectorTests' -class '*.SealedDriverTests'
}

disks() {
    copy_without Cluster rum-nbd &&
        "${compile[@]}" -o "$place/Cluster/rum-nbd" apps/disk/*.c -L"$place/Cluster" -Wl,-rpath,"$place/Cluster" -lrum -lcrypto &&
        dotnet "$place/Cluster/Rum.Cluster.Tests.dll" -class '*.DiskTests' -class '*.NbdFuzzTests'
}

lua() { dotnet "$(built Native)/Rum.Native.Tests.dll" -class '*.LuaTests'; }

sqlite() { LD_PRELOAD=$runtime dotnet "$(built Native)/Rum.Native.Tests.dll" -class '*.SqliteTests' -trait- kind=long; }

# A report fails the part even if no test noticed that a process died.
check() {
    local folder=$place/reports/$1
    mkdir -p "$folder"
    # .NET and librum.so handle these signals, and keep memory until the process exits.
    export ASAN_OPTIONS=detect_leaks=0:handle_segv=0:handle_sigbus=0:use_sigaltstack=0:log_path=$folder/asan
    export UBSAN_OPTIONS=print_stacktrace=1:log_path=$folder/ubsan
    "$1" | tee "$place/$1.log"
    local code=$? reports
    reports=$(find "$folder" -type f -exec cat {} +)
    echo "$reports"
    [[ $code == 0 && -z $reports ]] && grep -q 'Total: [1-9]' "$place/$1.log"
}

passed=0 failed=0 parts=()
for part in ciphers disks lua sqlite; do
    logged "Sanitized-$part" check $part &
    parts+=($!)
done
for part in "${parts[@]}"; do
    if wait "$part"; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
done
report_result $passed $failed 0
[ $failed = 0 ]
