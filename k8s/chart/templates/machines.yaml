{{- $machines := .Files.Get "manifests/base/machines.yaml" | fromYaml }}
{{- /* Chart 0.1.0 lacked this name, so a user may have created it. Helm refuses to take such an object over. */}}
{{- $existing := lookup "v1" "ConfigMap" .Release.Namespace $machines.metadata.name }}
{{- if or (not $existing) (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $existing) }}
---
{{ toYaml $machines }}
{{- end }}

{{- /* Pods may still mount it under the name that chart 0.1.0 used. */}}
{{- $former := "rum-machines-b95k7hm445" }}
{{- $existing = lookup "v1" "ConfigMap" .Release.Namespace $former }}
{{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $existing) .Release.Name }}
{{- $_ := set $machines.metadata "name" $former }}
---
{{ toYaml $machines }}
{{- end }}
