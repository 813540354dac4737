# The silos, a Redis server and an S3 server on them. Make the secrets first (docs/operating/kubernetes.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - kvs.yaml
  - s3.yaml
