# Silos serve who has no key, too: for the time in which a cluster that runs gets keys (docs/operating/kubernetes.md).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: rum-silo}
      spec: {template: {spec: {containers: [{name: silo, env: [{name: RUM_SILO_SECURITY, value: accept}]}]}}}
