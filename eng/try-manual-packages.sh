#!/bin/bash
# Joins the C# fragments of the manual that are no programs by themselves into one web application, which it builds from
# out/packages and runs. eng/packages.sh calls it in its directory, which has nuget.config.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
port=$((10000 + RANDOM % 9000))

# block PAGE NUMBER [LANGUAGE]: that block of the page, with this run's address for the silos and no key file.
# A process has one session, so the injected client replaces those that the blocks connect themselves.
block() {
    awk -v wanted="$2" -v start="\`\`\`${3:-csharp}" '/^```/ { inside = $0 == start && ++seen == wanted; next } inside' \
        "$root/docs/using/$1" |
        sed -e '/^using [A-Z][A-Za-z.]*;$/d' -e '/RumClient.ConnectAsync()/d' -e "s/7400/$port/g" -e 's/, KeyFile = "web.key"//' \
            -e "s/10.0.0.1,10.0.0.2/127.0.0.1:$((port + 160))/" | grep .
}

dotnet new web -o manual --no-restore > /dev/null
for package in Rum.Client Rum.Grains Rum.Sqlite Rum.SharedMap.Orleans; do
    dotnet add manual package $package --version "$("$root/eng/version.sh")" --no-restore > /dev/null
done
block map.md 1 json > manual/appsettings.json
{
    printf 'using %s;\n' System.Net Microsoft.Data.Sqlite Rum Rum.Silo.Configuration Rum.Sqlite
    echo 'var builder = WebApplication.CreateBuilder(args);'
    block orleans.md 1
    block dotnet.md 2
    block publishing.md 2 | sed 's/^app\./var app = builder.Build(); &/'
    echo 'await app.StartAsync(); var client = app.Services.GetRequiredService<RumClient>();'
    echo '{'
    block publishing.md 1
    echo '} {'
    block files.md 1
    block files.md 2
    echo 'Console.WriteLine($"database: {connection.State}"); } {'
    block map.md 1
    echo '}'
    echo 'Console.WriteLine("price: " + await new HttpClient().GetStringAsync(app.Urls.First() + "/price/7"));'
    echo 'await app.StopAsync();'
} > manual/Program.cs
dotnet publish manual -nologo -v:quiet -clp:NoSummary -p:InvariantGlobalization=true -o manual/out

# An embedded silo serves no maps by default. The map's client waits for this one.
"$root/out/bin/rum" silo run --dev --self "127.0.0.1:$((port + 100))" --memory 1G > manual/silo.log 2>&1 &
trap 'kill $!; wait' EXIT
echo "127.0.0.1:$port" > manual/machines.csv
said=$(cd manual/out && RUM_MACHINES=../machines.csv timeout 300 dotnet manual.dll --urls http://127.0.0.1:0 2>&1) ||
    { echo "$said" >&2; exit 1; }
for line in '1000000 prices' 'log: 5' 'database: Open' 'user/2: 1 bytes' '3 entries in .*' 'price: 9.5'; do
    grep -qx "$line" <<< "$said" || { printf "The manual's examples did not print '%s':\n%s\n" "$line" "$said" >&2; exit 1; }
done
echo "manual: the examples of an embedded silo, dependency injection, publishing, SQLite and the shared map ran"
