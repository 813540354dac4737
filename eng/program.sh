#!/bin/bash -p
# Starts the .NET program of this name with the archive's own dotnet, else that of the PATH, else of DOTNET_ROOT; exec, so that signals and the process id are the program's own.
# Its variables have a prefix, because a job inherits any of them that the caller has exported.
# dash would drop variables whose names are no identifiers, such as exported functions. -p keeps bash from running those and BASH_ENV.
set +p
rum_own=$(readlink -f "$0")
rum_name=$(basename "$rum_own")
# Starting .NET takes 0.3 s. It only reads options and asks the cluster, and a job without options runs whatever the answer.
# --stats only observes a job, so it does not change how that starts.
start_plain_job() {
    rum_stats='' rum_preload=${rum_own%/*/*}/lib/rum/librum-preload.so
    if [ "$1 $2" = "run --stats" ]; then rum_stats=on && shift 2 && set -- run "$@"; fi
    case "$rum_name $1 $2 $RUM_MACHINES" in "rum run -- /"*) shift 2 ;; *) return ;; esac
    case $RUM_KEY_FILE in "" | /*) ;; *) return ;; esac
    [ $# != 0 ] && [ -z "$RUM_CACHE" ] && [ -r "$RUM_MACHINES" ] && [ -r "$rum_preload" ] || return
    ! env | grep -q ^RUM_RUN_ || return
    [ -z "$rum_stats" ] || export RUM_RUN_STATS=on
    RUM_RUN_WAIT=warn exec /lib64/ld-linux-x86-64.so.2 "$rum_preload" "$@"
}
start_plain_job "$@"
rum_dotnet=${rum_own%/*/*}/lib/rum/dotnet/dotnet
[ -x "$rum_dotnet" ] || rum_dotnet=$(command -v dotnet) || rum_dotnet=${DOTNET_ROOT:-/usr/share/dotnet}/dotnet
[ -x "$rum_dotnet" ] || { echo "$rum_name: needs the ASP.NET Core 11 runtime: there is no dotnet on the PATH, nor at $rum_dotnet. Install it (https://dotnet.microsoft.com/download/dotnet/11.0) or set DOTNET_ROOT" >&2; exit 127; }
# Under these limits the runtime would fail before the program could name them.
rum_files=$(ulimit -Hn)
[ "$rum_files" = unlimited ] || [ "$rum_files" -ge 64 ] || { echo "$rum_name: the limit of open files is too low (ulimit -n, now $rum_files); raise it to 1024 or more" >&2; exit 1; }
# The runtime does not start with a closed standard input. Reading a write-only one fails in the same way.
{ true 3<&0; } 2> /dev/null || exec 0> /dev/null
# The runtime maps its code through a large sparse file.
[ "$(ulimit -f)" = unlimited ] || export DOTNET_EnableWriteXorExecute=0
# The runtime aborts when it cannot restart its idle compiler thread, so a server keeps that thread.
[ "$rum_name $1" = "rum run" ] || export DOTNET_TC_BackgroundWorkerTimeoutMs=7FFFFFFF
# The server of a job's shared memory counts against the job's limit, and compiles nothing while that is reached.
[ "$1" != --mount-server ] ||
    export DOTNET_gcConcurrent=0 DOTNET_GCgen0size=100000 DOTNET_TieredCompilation=0 DOTNET_EnableDiagnostics=0
exec "$rum_dotnet" "$(dirname "$rum_own")/../lib/$rum_name/$rum_name.dll" "$@"
