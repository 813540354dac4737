# The same as apps with keys, without which the silos answer nobody. Make the secrets rum-cluster-key and rum-app-key first (docs/KUBERNETES.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../apps
components:
  - ../../components/keys
patches:
  - target:
      kind: Deployment
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: RUM_KEY_FILE, value: /etc/rum-key/app.key}
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: key, mountPath: /etc/rum-key, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: key, secret: {secretName: rum-app-key, defaultMode: 0440}}
      # Who may read it.
      - op: add
        path: /spec/template/spec/securityContext/fsGroup
        value: 7400
