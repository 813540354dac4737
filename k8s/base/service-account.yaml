apiVersion: v1
kind: ServiceAccount
metadata:
  name: rum-silo
automountServiceAccountToken: false
---
# Read-only. Only the init container and the preStop hook use it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rum-silo
rules:
  # The replica count: whether a pod restarts or leaves for good.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [rum-silo]
    verbs: [get]
  # The other pods' addresses, without the delays of DNS.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  # Volumes that no pod uses and that may hold the cluster.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rum-silo
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: rum-silo
subjects:
  - kind: ServiceAccount
    name: rum-silo
