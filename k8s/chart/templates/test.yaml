{{- define "rum.testProgram" -}}
env:
  - { name: RUM_MACHINES, value: /etc/rum/machines.csv }
  - { name: RUM_KEY_FILE, value: {{ .Values.serverKey | default "" | quote }} }
  - { name: RUM_CACHE, value: 4M }
volumeMounts:
  - { name: machines, mountPath: /etc/rum, readOnly: true }
  - { name: key, mountPath: /etc/rum-key, readOnly: true }
{{- end -}}
# helm test: all silos are up, and a program with a tenant key stores pages and reads them back.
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
  {{- $pod := include "rum.hookPod" . | fromYaml }}
  {{- $program := include "rum.hookContainer" . | fromYaml }}
  {{- include "rum.permitFaults" (list $pod $program .Values) }}
  {{- toYaml $pod | nindent 2 }}
  initContainers:
    - name: silos
      command: [rum, cluster, wait, --silos, {{ quote .Values.silos }}, --for, 2m]
      {{- include "rum.hookContainer" . | nindent 6 }}
      {{- include "rum.testProgram" . | nindent 6 }}
  containers:
    - name: program
      {{- if or .Values.userfaultfd .Values.seccompProfile .Values.nodeSetup }}
      command: [rum-demo, "16"]
      {{- else }}
      # The default seccomp profile blocks userfaultfd, so this one transfers pages without page faults.
      command: [rum, bench, --no-faults]
      {{- end }}
      {{- toYaml $program | nindent 6 }}
      {{- include "rum.testProgram" . | nindent 6 }}
  volumes:
    - name: machines
      configMap: { name: rum-machines }
    - name: key
      secret: { secretName: rum-app-key, defaultMode: 0440 }
