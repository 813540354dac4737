# Silos take the root key from the secret rum-cluster-key, and answer nobody without a key (docs/KUBERNETES.md).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: rum-silo}
      spec: {template: {spec: {containers: [{name: silo, env: [{name: RUM_SILO_SECURITY, value: require}]}]}}}
  - target:
      kind: StatefulSet
      name: rum-silo
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: RUM_SILO_KEY_FILE, value: /etc/rum-key/cluster.key}
      # For rum silo wait, before the pod stops.
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: RUM_KEY_FILE, value: /etc/rum-key/cluster.key}
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: key, mountPath: /etc/rum-key, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: key, secret: {secretName: rum-cluster-key, defaultMode: 0440}}
