#!/bin/bash
# Makes out/packages/rum-VERSION.tgz, a Helm chart of the manifests in k8s/: the same text, with values where clusters differ. rum-kvs and rum-s3 are in it where their values say so.
set -euo pipefail
cd "$(dirname "$0")/.."
version=$(eng/version.sh)
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
mkdir -p "$stage/rum/templates" out/packages
cat > "$stage/rum/Chart.yaml" << YAML
apiVersion: v2
name: rum
description: "RUM remote memory: memory servers (silos), and Redis and S3 servers that store their data on them"
version: $version
appVersion: "$version"
YAML

# value NAME LINE [BEFORE]: the value stands in each such line, or in the one behind a line. That there is none is a mistake here.
kubectl kustomize k8s/overlays/apps > "$stage/all.yaml"
value() {
    local name=$1 key=${2%%: *} is=${2#*: }
    local put="s|^( *)$key: $is\$|\1$key: {{ .Values.$name }}|"
    [ -z "${3:-}" ] || put="/$3\$/ { n; $put }"
    sed -i -E "$put" "$stage/all.yaml"
    grep -qF "$key: {{ .Values.$name }}" "$stage/all.yaml" || { echo "eng/helm.sh: '$2' is no longer in k8s/" >&2; exit 1; }
    echo "$name: $is" >> "$stage/rum/values.yaml"
}
value image "image: localhost/rum:$version"
value silos "replicas: 3"
value memory "value: 4G" "name: RUM_SILO_MEMORY"
# Of a silo's container: memory, and what tables and the program take.
value limit "memory: 5Gi"
value storage "storage: 16Gi"
echo '# Silos need the secret rum-cluster-key, servers rum-app-key; to get keys into a cluster: docs/KUBERNETES.md' \
    >> "$stage/rum/values.yaml"
value security "value: require" "name: RUM_SILO_SECURITY"
value serverKey "value: /etc/rum-key/app.key" "name: RUM_KEY_FILE"
printf 'kvs: false    # needs the secret rum-kvs: docs/KUBERNETES.md\ns3: false     # needs the secret rum-s3\nuserfaultfd: false    # installs a device plugin, so that the servers can keep the default seccomp profile\n' >> "$stage/rum/values.yaml"
{ echo '{{- if .Values.userfaultfd }}'; kubectl kustomize k8s/userfaultfd; echo '{{- end }}'; } > "$stage/rum/templates/userfaultfd.yaml"

# Documents of a server are there where its value is true. What k8s/overlays/apps-device changes in them hangs on another.
awk -v RS='---\n' -v to="$stage/rum/templates/" '{
    server = match($0, /\n  name: rum-(kvs|s3)\n/) ? substr($0, RSTART + 13, RLENGTH - 14) : ""
    if (server) {
        sub(/type: Unconfined/, "type: {{ if .Values.userfaultfd }}RuntimeDefault{{ else }}Unconfined{{ end }}")
        sub(/\n          requests:/, "\n{{- if .Values.userfaultfd }}\n            rum.io/userfaultfd: \"1\"\n{{- end }}&")
    }
    printf "%s%s%s---\n", server ? "{{- if .Values." server " }}\n" : "", $0, server ? "{{- end }}\n" : "" > (to "all.yaml")
}' "$stage/all.yaml"
tar -C "$stage" --sort=name --owner=0 --group=0 -czf "out/packages/rum-$version.tgz" rum
echo "out/packages/rum-$version.tgz"
