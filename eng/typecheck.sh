#!/bin/bash
# Checks the scripts of the pages /rum and /_/ against the types in their comments and in Rum.Silo/Http/api.d.ts. The compiler comes from npm once.
set -euo pipefail
cd "$(dirname "$0")/.."
VERSION=7.1.2
place=artifacts/typescript-$VERSION
for tool in node npm; do command -v $tool > /dev/null || { echo "$tool is missing (make lint installs Node.js 26)" >&2; exit 1; }; done
[ -x $place/node_modules/.bin/tsc ] || npm install --prefix $place --no-save --no-audit --no-fund --loglevel=error typescript@$VERSION > /dev/null
check() { $place/node_modules/.bin/tsc --allowJs --checkJs --noEmit --strict --target es2023 --lib es2023,dom,dom.iterable --types "" "$@"; }
check Rum.Silo/Http/*.d.ts Rum.Silo/Http/Page/{parts,health,ring,usage}.js Rum.Silo/Http/Page/rum.js
check Rum.Silo/Http/*.d.ts Rum.Silo/Http/Page/{parts,health,ring,usage}.js Rum.Grains/Dashboard/rum-dashboard.js
check apps/s3/Page/sign.js apps/s3/Page/page.js
