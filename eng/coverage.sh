#!/bin/bash
# make coverage: the lines of C# that make test runs, in the tests' processes and in the silos and servers that they
# start. librum.so is native code, so the pager counts only where the unit tests and the simulator run it.
# MODULES="Unit Simulation" selects projects in tests/.
set -euo pipefail
cd "$(dirname "$0")/.."
. eng/steps.sh

tools=$PWD/artifacts/tools place=artifacts/coverage
# shellcheck disable=SC2317 # logged calls it.
install_tools() {
    [ -x "$tools/dotnet-coverage" ] || dotnet tool install --tool-path "$tools" dotnet-coverage --version 18.12.0 || return
    [ -x "$tools/reportgenerator" ] || dotnet tool install --tool-path "$tools" dotnet-reportgenerator-globaltool --version 5.6.0
}
logged Tools install_tools || exit

rm -rf "$place"
mkdir -p "$place"
cat > "$place/settings.xml" << 'XML'
<Configuration><CodeCoverage><ModulePaths>
  <Include><ModulePath>.*/[Rr]um[^/]*\.dll$</ModulePath></Include>
  <Exclude><ModulePath>.*/[^/]*\.(Tests|Child|LostUpdate)[^/]*\.dll$</ModulePath></Exclude>
</ModulePaths></CodeCoverage></Configuration>
XML
# A failed test still leaves a report.
code=0
"$tools/dotnet-coverage" collect --nologo --settings "$place/settings.xml" --output-format cobertura \
    --output "$place/cobertura.xml" eng/test.sh short || code=$?
"$tools/reportgenerator" -reports:"$place/cobertura.xml" -targetdir:"$place" -reporttypes:'Html;TextSummary' \
    -filefilters:'-*/artifacts/*' -verbosity:Warning
grep -E '^[Rr]um|Line coverage' "$place/Summary.txt"
echo "The report is in $place/index.html"
exit $code
