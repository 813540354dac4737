# Pages travel by DPDK over an SR-IOV virtual function. docs/operating/kubernetes.md lists what the nodes need.
# As in the base, a new cluster runs the Orleans plane. Orleans and the council use the pod network.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - agent.yaml
patches:
  - path: silos.yaml
