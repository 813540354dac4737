#!/bin/bash
# Packs what is built into out/packages, and tries that as somebody would who has only this folder and the public feed: the samples, also trimmed and with Native AOT, on a silo that came as a tool.
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD
dotnet build apps/aspire --no-dependencies -nologo -v:quiet -clp:NoSummary -c "${CONFIGURATION:-Release}"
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

# A compiler for another processor warns of an assembly that is not platform-neutral (CS8012).
dotnet new classlib -o neutral --no-restore > /dev/null
for package in Rum.Client Rum.Sqlite Rum.Client.Orleans Rum.Grains; do
    dotnet add neutral package $package --no-restore > /dev/null
done
dotnet build neutral -nologo -v:quiet -clp:NoSummary -warnaserror:CS8012 -p:PlatformTarget=arm64

# The first C# block of a page.
sample() { awk '/^```/ && inside { exit } inside; /^```csharp$/ { inside = 1 }' "$root/$1"; }
# A function of the one program, so that each form is compiled once. Types follow the last sample.
entry() { echo "async Task<int> $1(string[] args) {"; grep -v '^using [A-Z][A-Za-z.]*;$'; }

dotnet new console -o samples --no-restore > /dev/null
{
    echo 'using System.Diagnostics; using Rum;'
    echo 'return await (args[0] switch { "packages" => Packages(args), "readme" => Readme(args), "guide" => Guide(args), "host" => Hosted.RunAsync(args[1]), _ => Table(args[1..]) });'
    sample docs/using/nuget.md | entry Packages; echo 'return 0; }'
    sample README.md | entry Readme; echo 'return 0; }'
    sample docs/using/dotnet.md | entry Guide; echo 'Console.WriteLine(table[42]); return 0; }'
    sed 's|^/// <summary>A value|}\n&|' "$root/apps/samples/hash_table/Program.cs" | entry Table
} > samples/Program.cs
cp "$root/eng/Hosted.cs" samples
for package in Rum.Client Microsoft.Extensions.Hosting; do
    dotnet add samples package $package --no-restore > /dev/null
done
publish() {
    dotnet publish samples -o "$1" -nologo -v:quiet -clp:NoSummary -p:TreatWarningsAsErrors=true -p:TrimmerSingleWarn=false -p:InvariantGlobalization=true "${@:2}"
    rm -r samples/bin samples/obj
}
publish plain
! grep AspNetCore plain/samples.runtimeconfig.json || { echo "A console program would need the ASP.NET runtime" >&2; exit 1; }
publish trimmed -r linux-x64 -p:PublishTrimmed=true
publish aot -r linux-x64 -p:PublishAot=true

port=$((20000 + RANDOM % 10000))
echo "127.0.0.1:$port" > machines.csv
export DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}
tools/rum silo run --dev --self "127.0.0.1:$port" --memory 512M > silo.log 2>&1 &
silo=$!
for _ in $(seq 600); do
    ! grep -qs "The silo runs" silo.log || break
    kill -0 "$silo" 2> /dev/null || { cat silo.log >&2; exit 1; }
    sleep 0.1
done
# prints PATTERN PROGRAM...
prints() {
    said=$(RUM_MACHINES=machines.csv timeout 120 "${@:2}") && grep -qx "$1" <<< "$said" && return
    echo "${*:2} printed '$said' instead of '$1'" >&2
    cat silo.log >&2
    exit 1
}
for form in plain trimmed aot; do
    prints 42 $form/samples packages
    prints 42 $form/samples readme
    tools/rum segment delete hello --silo "127.0.0.1:$port" > /dev/null
    prints 9.99 $form/samples guide
    prints '0 wrong;.*' $form/samples table 50000
    prints 'Healthy Ada' $form/samples host "Machines=machines.csv;CacheBytes=8M"
done
"$root/eng/try-map-packages.sh"
"$root/eng/try-hosting-packages.sh"
"$root/eng/try-manual-packages.sh"
echo "Packed and tried: $(cd "$root/out/packages" && echo *.nupkg)"
