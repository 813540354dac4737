# Pages travel over a virtual function of the node's card (DPDK). Needed in the cluster: Multus, the SR-IOV network device plugin with a resource rum.io/sriov whose functions are bound to vfio-pci,
# 2 MiB huge pages, and the kubelet's static CPU manager, which gives whole cores to pods that ask for whole numbers.
# As in the base, a new cluster runs the Orleans plane. Orleans and the council use the pod network.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - agent.yaml
patches:
  - path: silos.yaml
