#!/bin/sh
# Builds a workload's program or input in the current directory. bench/Suite/BesideSwap/Workload.cs has the commands.
# usage: prepare.sh graph|dataframe|sql|threads|compiler|jvm|sort|fork|block-pager
set -eu
sources=$(dirname "$0")

case ${1:-} in
    graph | threads | fork) gcc -O2 -pthread -o "$1" "$sources/$1.c" ;;
    block-pager)
        gcc -O3 -march=native -shared -fPIC -o block-pager.so "$sources/$1.c" -lcrypto -lpthread
        gcc -O3 -march=native -DSERVER -o block-server "$sources/$1.c"
        ;;
    dataframe) cp "$sources/dataframe.py" . ;;
    sql) cp "$sources/orders.sql" . ;;
    compiler) cp "$sources/report.cpp" . ;;
    jvm) javac -d . "$sources/Sessions.java" ;;
    sort)
        awk 'BEGIN {
            for (i = 0; i < 4000000; i++) {
                x = (x * 48271 + 11) % 2147483647
                printf "user%010d GET /catalog/items/%d 200 %d\n", x, x % 99991, i
            }
        }' > lines.txt
        ;;
    *)
        echo "usage: prepare.sh graph|dataframe|sql|threads|compiler|jvm|sort|fork|block-pager" >&2
        exit 2
        ;;
esac
