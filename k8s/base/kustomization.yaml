# Create the secret rum-cluster-key first (docs/operating/kubernetes.md). The Helm chart in k8s/chart reads these files
# too.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - service-account.yaml
  - machines.yaml
  - service.yaml
  - silos.yaml
  - disruption-budget.yaml
  - network-policy.yaml
