{{- define "rum.prepareMetadata" -}}
name: rum-prepare
annotations:
  helm.sh/hook: pre-install,pre-upgrade,pre-rollback
  helm.sh/hook-weight: {{ quote . }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  helm.sh/hook-output-log-policy: hook-failed
{{- end -}}
# Before any pod changes, this job generates the secrets that are missing and refuses a size that is too small for the
# data. The secrets are not part of the release: like the volumes, they survive upgrades and helm uninstall.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rum.prepareMetadata" 1 | nindent 2 }}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        rum/client: "true"
    spec:
      serviceAccountName: rum-prepare
      {{- include "rum.hookPod" . | nindent 6 }}
      containers:
        - name: prepare
          command:
            - rum
            - kubernetes
            - prepare
            - rum-silo
            - --silos={{ .Values.silos }}
            - --memory={{ .Values.memory }}
            {{- if .Values.kvs }}
            - --kvs
            {{- end }}
            {{- if .Values.s3 }}
            - --s3
            {{- end }}
          {{- include "rum.hookContainer" . | nindent 10 }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: { medium: Memory, sizeLimit: 1Mi }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rum.prepareMetadata" 0 | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rum.prepareMetadata" 0 | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [rum-cluster-key, rum-app-key, rum-dashboard, rum-kvs, rum-kvs-key, rum-s3, rum-s3-key]
    verbs: [get]
  # Kubernetes cannot limit this verb to names.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [rum-silo]
    verbs: [get]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rum.prepareMetadata" 0 | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: rum-prepare
subjects:
  - kind: ServiceAccount
    name: rum-prepare
    namespace: {{ .Release.Namespace }}
