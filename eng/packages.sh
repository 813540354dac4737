#!/bin/bash
# Packs what is built into out/packages, and tries that as somebody would who has only this folder and the public feed: a console program on a silo that came as a tool.
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD
dotnet msbuild eng/packages.proj -nologo -v:quiet -p:Configuration="${CONFIGURATION:-Release}"

place=$(mktemp -d)
silo=
end() {
    [ -z "$silo" ] || { kill "$silo"; wait "$silo" || true; }
    rm -rf "$place"
}
trap end EXIT
cd "$place"
# Nothing of the checkout, and no package that was restored before.
export NUGET_PACKAGES=$place/packages DOTNET_CLI_HOME=$place/home
cat > nuget.config << XML
<configuration>
  <packageSources><add key="rum" value="$root/out/packages" /></packageSources>
  <packageSourceMapping><packageSource key="rum"><package pattern="rum" /><package pattern="Rum.*" /></packageSource><packageSource key="nuget.org"><package pattern="*" /></packageSource></packageSourceMapping>
</configuration>
XML
dotnet tool install rum --tool-path "$place/tools" --configfile nuget.config > tool.log || { cat tool.log; exit 1; }

dotnet new console -o first --no-restore > /dev/null
sed -n '/^```csharp$/,/^```$/{/^```/!p}' "$root/docs/PACKAGES.md" > first/Program.cs
dotnet add first package Rum.Client --no-restore > /dev/null
dotnet build first -nologo -v:quiet -clp:NoSummary
! grep AspNetCore first/bin/Debug/net10.0/first.runtimeconfig.json || { echo "A console program would need the ASP.NET runtime" >&2; exit 1; }

port=$((20000 + RANDOM % 10000))
echo "127.0.0.1:$port" > machines.csv
DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")} tools/rum silo run --dev --self "127.0.0.1:$port" --memory 512M > silo.log 2>&1 &
silo=$!
for _ in $(seq 600); do
    ! grep -qs "The silo runs" silo.log || break
    kill -0 "$silo" 2> /dev/null || { cat silo.log >&2; exit 1; }
    sleep 0.1
done
said=$(RUM_MACHINES=machines.csv dotnet first/bin/Debug/net10.0/first.dll)
[ "$said" = 42 ] || { echo "The program printed '$said' instead of 42" >&2; cat silo.log >&2; exit 1; }
echo "Packed and tried: $(cd "$root/out/packages" && echo *.nupkg)"
