#!/bin/bash
# Tries Rum.Testing and Rum.Aspire.Hosting from out/packages: the README's program in an xUnit test, and the sample
# vector_search. eng/packages.sh calls it in its directory, which has nuget.config.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)

# The first C# block of a page.
sample() { awk '/^```/ && inside { exit } inside; /^```csharp$/ { inside = 1 }' "$root/$1"; }

dotnet new xunit -o user_tests --no-restore > /dev/null
dotnet add user_tests package Rum.Testing --no-restore > /dev/null
sample docs/using/testing.md > user_tests/UnitTest1.cs
cat > user_tests/Readme.cs << CS
using Rum;
public class Readme { [Fact] public async Task Runs() {
await using var silo = await Rum.Testing.RumTestSilo.StartAsync();
$(sample README.md | sed '/^using /d; s/Console.WriteLine(/Assert.Equal(42, /')
} }
CS
dotnet test user_tests -nologo > tests.log 2>&1 || true
grep 'Failed: *0, Passed: *2,' tests.log || { cat tests.log >&2; exit 1; }

cp -r "$root/apps/samples/vector_search" .
# Also record the link that Aspire's dashboard shows.
sed -i '/AddRum/a memory.WithUrls(all => File.AppendAllLines("'"$PWD"'/links", all.Urls.Select(it => it.Url)));' \
    vector_search/AppHost/Program.cs
# The manual's line for a deployment adds a second silo, for which the search waits too.
sed -i -e "/WithUrls/a $(sed -n '/IsPublishMode/s/memory/spare/gp' "$root/docs/using/testing.md")" \
    -e '/WithHttpEndpoint/i .WithReference(spare).WaitFor(spare)' vector_search/AppHost/Program.cs
# The SDK's dnx fetches the Aspire CLI, which stores files and trusts a certificate in the home directory.
PATH=$PATH:$(dirname "$(readlink -f "$(command -v dotnet)")")
export HOME=$DOTNET_CLI_HOME ASPIRE_CLI_TELEMETRY_OPTOUT=true ASPIRE_DASHBOARD_TELEMETRY_OPTOUT=true
dotnet build vector_search/AppHost -nologo -v:quiet -clp:NoSummary
dotnet run --project vector_search/AppHost --no-build > apphost.log 2>&1 &
apphost=$!
trap 'kill "$apphost" 2> /dev/null; wait' EXIT

fail() {
    cat apphost.log >&2
    echo "vector_search: $1" >&2
    exit 1
}
get() { curl --fail-with-body --silent --show-error --noproxy '*' --max-time 60 "$1"; }

# The service starts only when the silo is healthy.
deadline=$((SECONDS + 300))
until [ "$(get http://localhost:5080/health 2> /dev/null)" = Healthy ]; do
    kill -0 "$apphost" 2> /dev/null || fail "the AppHost exited"
    [ "$SECONDS" -lt "$deadline" ] || fail "the service did not become healthy"
    sleep 1
done

# Each version has one answer, in which a vector is most similar to itself.
declare -A answers=()
pattern='"version":([0-9]+),"matches":\[\{"id":42,'
for ((searches = 0; ${#answers[@]} < 4; searches++)); do
    [ "$SECONDS" -lt "$deadline" ] || fail "only ${#answers[@]} versions arrived"
    said=$(get http://localhost:5080/similar/42) || fail "a search failed: $said"
    [[ $said =~ $pattern ]] || fail "a search returned $said"
    [ "${answers[${BASH_REMATCH[1]}]:=$said}" = "$said" ] || fail "a published version changed: $said"
done

link=$(tail -n 1 links)
[[ $(get "$link") == *rum-dashboard.js* ]] || fail "the link '$link' does not open the dashboard"
echo "vector_search: $searches searches in ${#answers[@]} versions; the last returned $said"
