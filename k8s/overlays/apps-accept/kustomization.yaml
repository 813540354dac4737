# The same as apps, on the way from a cluster without keys (docs/operating/kubernetes.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../apps
components:
  - ../../components/accept
