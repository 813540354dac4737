# The same as bare-metal with keys: no network policy guards a card that DPDK drives.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../bare-metal
components:
  - ../../components/keys
