#!/bin/sh
# Starts the .NET program of this name with the archive's own dotnet, else that of the PATH, else of DOTNET_ROOT; exec, so that signals and the process id are the program's own.
own=$(readlink -f "$0")
name=$(basename "$own")
# Starting .NET takes 0.3 s. A job without options runs whether or not its cluster answers, so it needs only the library.
# --stats only observes a job, so it does not change how that starts.
is_plain_job() {
    start='exec "$@"' words=2
    if [ "$1 $2" = "run --stats" ]; then
        start="export RUM_RUN_STATS=on; $start" words=3
        shift 2 && set -- run "$@"
    fi
    case "$name $1 $2 $RUM_MACHINES" in "rum run -- /"*) ;; *) return 1 ;; esac
    case $RUM_KEY_FILE in "" | /*) ;; *) return 1 ;; esac
    [ -z "$LD_PRELOAD$RUM_CACHE" ] && ! env | grep -q ^RUM_RUN_ && [ -r "$RUM_MACHINES" ] && [ -r "$preload" ] &&
        [ -f "$(command -v -- "$3")" ] && [ -x "$(command -v -- "$3")" ]
}
preload=${own%/*/*}/lib/rum/librum-preload.so
if is_plain_job "$@"; then
    shift "$words"
    # Through a shell that has the library, which brings it into a static program and reports one that cannot be paged.
    LD_PRELOAD=$preload RUM_RUN_WAIT=warn exec /bin/sh -c "$start" rum "$@"
fi
dotnet=${own%/*/*}/lib/rum/dotnet/dotnet
[ -x "$dotnet" ] || dotnet=$(command -v dotnet) || dotnet=${DOTNET_ROOT:-/usr/share/dotnet}/dotnet
[ -x "$dotnet" ] || { echo "$name: needs the ASP.NET Core 10 runtime: there is no dotnet on the PATH, nor at $dotnet. Install it (https://dotnet.microsoft.com/download/dotnet/10.0) or set DOTNET_ROOT" >&2; exit 127; }
# Under these limits the runtime would fail before the program could name them.
files=$(ulimit -Hn)
[ "$files" = unlimited ] || [ "$files" -ge 64 ] || { echo "$name: the limit of open files is too low (ulimit -n, now $files); raise it to 1024 or more" >&2; exit 1; }
# The runtime maps its code through a large sparse file.
[ "$(ulimit -f)" = unlimited ] || export DOTNET_EnableWriteXorExecute=0
# The runtime aborts when it cannot restart its idle compiler thread, so a server keeps that thread.
[ "$name $1" = "rum run" ] || export DOTNET_TC_BackgroundWorkerTimeoutMs=7FFFFFFF
exec "$dotnet" "$(dirname "$own")/../lib/$name/$name.dll" "$@"
