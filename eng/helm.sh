#!/bin/bash
# Packs the Helm chart k8s/chart, with the manifests that it links to, into out/packages/rum-VERSION.tgz. Needs no Helm.
set -euo pipefail
cd "$(dirname "$0")/.."
chart=out/packages/rum-$(eng/version.sh).tgz
mkdir -p out/packages
tar -C k8s --dereference --exclude=kustomization.yaml --transform='s/^chart/rum/' --sort=name --owner=0 --group=0 \
    -czf "$chart" chart
echo "$chart"
