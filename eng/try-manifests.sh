#!/bin/bash
# Looks through the manifests in k8s/ with kubernetes-models, which finds values that tests/Rum.Silo/Cluster doesn't, first with mistakes that it must find; then has helm make the same of the chart.
set -euo pipefail
cd "$(dirname "$0")/.."
place=$(mktemp -d)
trap 'rm -rf "$place"' EXIT
npm install --silent --no-audit --no-fund --prefix "$place" kubernetes-models yaml
cp eng/manifests.mjs "$place/"
export PATH=$PWD/artifacts/kubernetes/bin:$PATH

for mistake in 's/protocol: UDP/protocol: udp/' 's/storage: 16Gi/storage: 16 GB/' 's/whenUnsatisfiable: .*/whenUnsatisfiable: Never/' 's/path: .health.live/scheme: http/' 's/^        name: silo$//'; do
    ! kubectl kustomize k8s/base | sed "$mistake" | node "$place/manifests.mjs" > /dev/null || { echo "This wasn't found: $mistake" >&2; exit 1; }
done
for folder in base overlays/dev overlays/bare-metal overlays/apps overlays/apps-device overlays/apps-seccomp overlays/apps-accept userfaultfd nodes monitoring; do kubectl kustomize "k8s/$folder" | node "$place/manifests.mjs"; done

chart=$(eng/helm.sh)
helm lint --quiet --strict "$chart" --set kvs=true,s3=true
helm template rum "$chart" | node "$place/manifests.mjs"
# same VALUES FOLDER...: what it makes of the chart, and kubectl of the folders, must be the same.
same() {
    helm template rum "$chart" --no-hooks --set "kvs=true,s3=true,$1" | node "$place/manifests.mjs" list > "$place/chart"
    shift
    for folder in "$@"; do kubectl kustomize "k8s/$folder"; echo ---; done | node "$place/manifests.mjs" list | diff - "$place/chart"
}
same userfaultfd=false overlays/apps
same security=accept overlays/apps-accept
same userfaultfd=true overlays/apps-device userfaultfd
same nodeSetup=true overlays/apps-seccomp nodes
same seccompProfile=rum.json overlays/apps-seccomp
same kvs=false,s3=false,dpdk=true,agent=true,memory=64G,limit=72Gi,cpu=4,storage=256Gi overlays/bare-metal
echo "The manifests are valid, and the chart renders the same"
