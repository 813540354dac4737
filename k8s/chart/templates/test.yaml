{{- define "rum.testProgram" -}}
env:
  - { name: RUM_MACHINES, value: /etc/rum/machines.csv }
  - { name: RUM_KEY_FILE, value: {{ .Values.serverKey | default "" | quote }} }
  - { name: RUM_CACHE, value: 4M }
volumeMounts:
  - { name: machines, mountPath: /etc/rum, readOnly: true }
  - { name: key, mountPath: /etc/rum-key, readOnly: true }
{{- end -}}
# helm test: all silos are up, and a program with a tenant key reads back every byte that it has stored on them.
apiVersion: v1
kind: Pod
metadata:
  name: rum-test
  labels:
    rum/client: "true"
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  automountServiceAccountToken: false
  {{- include "rum.hookPod" . | nindent 2 }}
  initContainers:
    - name: silos
      command: [rum, cluster, wait, --silos, {{ quote .Values.silos }}, --for, 2m]
      {{- include "rum.hookContainer" . | nindent 6 }}
      {{- include "rum.testProgram" . | nindent 6 }}
  containers:
    {{- $program := include "rum.hookContainer" . | fromYaml }}
    {{- if .Values.userfaultfd }}
    {{- $_ := set $program.resources.limits "rum.io/userfaultfd" "1" }}
    {{- else }}
    {{- $_ := set $program.securityContext "seccompProfile" (dict "type" "Unconfined") }}
    {{- end }}
    - name: program
      command: [rum-demo, "16"]
      {{- toYaml $program | nindent 6 }}
      {{- include "rum.testProgram" . | nindent 6 }}
  volumes:
    - name: machines
      configMap: { name: rum-machines }
    - name: key
      secret: { secretName: rum-app-key, defaultMode: 0440 }
