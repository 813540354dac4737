#!/bin/sh
# Builds a workload's program or input in the current directory. bench/Suite/BesideSwap/Workload.cs has the commands.
# usage: prepare.sh WORKLOAD
set -eu
sources=$(dirname "$0")

case ${1:-} in
    graph | threads | fork | scan | rewrite) gcc -O2 -pthread -o "$1" "$sources/$1.c" ;;
    block-pager)
        gcc -O3 -march=native -shared -fPIC -o block-pager.so "$sources/$1.c" -lcrypto -lpthread
        gcc -O3 -march=native -DSERVER -o block-server "$sources/$1.c"
        ;;
    dataframe) cp "$sources/dataframe.py" . ;;
    sql) cp "$sources/orders.sql" . ;;
    jq) cp "$sources/events.jq" . ;;
    perl) cp "$sources/words.pl" . ;;
    awk) cp "$sources/join.awk" . ;;
    numpy) cp "$sources/arrays.py" . ;;
    compiler) cp "$sources/report.cpp" . ;;
    jvm) javac -d . "$sources/Sessions.java" ;;
    go) CGO_ENABLED=0 GOCACHE=$PWD/go-cache go build -o records "$sources/records.go" ;;
    dotnet)
        # The compiler alone is several times faster than dotnet build.
        sdk=$(dotnet --list-sdks | sed -n 's|^\(11\..*\) \[\(.*\)\]|\2/\1|p' | tail -n 1)
        runtime=$(dotnet --list-runtimes | sed -n 's|.*NETCore.App \(11\..*\) \[\(.*\)\]|\2/\1|p' | tail -n 1)
        dotnet "${sdk:?the .NET 11 SDK is not installed}/Roslyn/bincore/csc.dll" -nologo -optimize -lib:"$runtime" \
            -r:System.Private.CoreLib.dll,System.Runtime.dll,System.Console.dll -out:Records.dll "$sources/Records.cs"
        echo '{"runtimeOptions":{"framework":{"name":"Microsoft.NETCore.App","version":"11.0.0"}}}' \
            > Records.runtimeconfig.json
        ;;
    java) javac -d . "$sources/Records.java" ;;
    node) cp "$sources/records.js" . ;;
    make)
        for i in $(seq 200); do
            printf '#include <stdio.h>\nvoid print%d(void) { puts("%d"); }\n' "$i" "$i" > "part$i.c"
            echo "all: part$i.o"
        done > Makefile
        ;;
    sort | zstd)
        awk 'BEGIN {
            for (i = 0; i < 4000000; i++) {
                x = (x * 48271 + 11) % 2147483647
                printf "user%010d GET /catalog/items/%d 200 %d\n", x, x % 99991, i
            }
        }' > lines.txt
        ;;
    *)
        echo "prepare.sh: the workload \"${1:-}\" is unknown" >&2
        exit 2
        ;;
esac
