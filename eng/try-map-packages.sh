#!/bin/bash
# Builds the shared map's samples from out/packages in empty projects, and runs them on a development silo.
# eng/packages.sh calls it in its directory, which has nuget.config and the rum tool.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
processes=()
trap 'kill "${processes[@]}" 2> /dev/null; wait' EXIT

# await_line FILE TEXT: waits until the process that was started last has printed TEXT.
await_line() {
    for _ in $(seq 1200); do
        ! grep -qs "$2" "$1" || return 0
        kill -0 "${processes[-1]}" 2> /dev/null || break
        sleep 0.1
    done
    echo "'$2' did not appear in $1:" >&2
    cat "$1" >&2
    exit 1
}

# new_project TEMPLATE SAMPLE PACKAGE
new_project() {
    dotnet new "$1" -o "$2" --no-restore > /dev/null
    cp "$root/apps/samples/$2"/*.cs "$2"
    dotnet add "$2" package "$3" --version "$("$root/eng/version.sh")" --no-restore > /dev/null
}

new_project web web_sessions Rum.SharedMap
publish=(dotnet publish web_sessions -nologo -v:quiet -clp:NoSummary -p:InvariantGlobalization=true -p:TreatWarningsAsErrors=true)
"${publish[@]}" -o web-plain
"${publish[@]}" -o web-trimmed -r linux-x64 -p:PublishTrimmed=true
"${publish[@]}" -o web-aot -r linux-x64 -p:PublishAot=true
[ -z "$(find web-plain -name '*.so')" ] || { echo "The shared map's package contains a native library" >&2; exit 1; }

new_project console grain_state Rum.SharedMap.Orleans
orleans=$(sed -n 's|.*>\(.*\)</OrleansVersion>|\1|p' "$root/Directory.Packages.props")
dotnet add grain_state package Microsoft.Orleans.Server --version "$orleans" --no-restore > /dev/null
dotnet publish grain_state -nologo -v:quiet -clp:NoSummary -o grains

export DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}
port=$((10000 + RANDOM % 9000))
map=127.0.0.1:$((port + 60))
tools/rum silo run --dev --self "127.0.0.1:$port" --memory 4G > map-silo.log 2>&1 &
processes+=($!)
await_line map-silo.log "shared maps are served"

# All three builds share one session.
visit=0
cookie=
for build in plain trimmed aot; do
    visit=$((visit + 1))
    url=http://127.0.0.1:$((port + visit))
    "web-$build/web_sessions" --urls "$url" --endpoints "$map" > "web-$build.log" 2>&1 &
    processes+=($!)
    await_line "web-$build.log" "Application started"
    exec 3<> "/dev/tcp/127.0.0.1/$((port + visit))"
    printf 'GET / HTTP/1.0\r\nCookie: %s\r\n\r\n' "$cookie" >&3
    said=$(timeout 60 cat <&3)
    exec 3<&-
    cookie=${cookie:-$(sed -n 's/^Set-Cookie: \([^;]*\).*/\1/p' <<< "$said")}
    [[ $said == *"visit $visit" ]] || { echo "web_sessions ($build) answered '$said'" >&2; cat "web-$build.log" >&2; exit 1; }
done
echo "web_sessions: one session across the plain, trimmed and Native AOT builds"

said=$(DOTNET_GCHeapHardLimit=4000000 grains/grain_state --endpoints "$map" --port $((port + 4)))
echo "grain_state: $said"
[[ $said =~ :\ [1-9][0-9]\.[0-9]\ times$ ]] || { echo "Its state is not ten times its memory" >&2; exit 1; }
