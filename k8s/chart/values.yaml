image: localhost/rum:0.5.0
imagePullSecrets: []

# The number of silos, and the memory that each offers. An upgrade that leaves too little for the data is refused.
silos: 3
memory: 4G
# A silo's container. The limit covers its memory, its page tables and the process.
limit: 5Gi
cpu: 2
# A silo's volume, for the council's log and snapshots: about four times its memory. Neither can be changed later.
storage: 16Gi
storageClass: ""

# Copies of each page. It applies when the cluster is created; afterwards use rum cluster copies.
copies: 2
# How long a pod waits for its pages to be safe before it stops anyway.
stopTimeoutSeconds: 840

# Change these two only to add keys to a cluster that has none (docs/operating/kubernetes.md).
security: require
serverKey: /etc/rum-key/app.key

# The Redis-compatible and the S3-compatible server.
kvs: false
s3: false
# The cache of rum-kvs, well below a silo's memory, and its container's limit.
kvsMemory: 1G
kvsLimit: 3Gi

# The servers need userfaultfd. Without one of the next three values they have no seccomp profile, which the Baseline
# Pod Security Standard forbids. The first two install a DaemonSet in kube-system, so set them in one release only.
# Installs a device plugin (Linux 6.1), so that the servers can keep the default seccomp profile.
userfaultfd: false
# Raises the nodes' socket buffer limits, and installs the seccomp profile rum.json for the servers.
nodeSetup: false
# A seccomp profile that the nodes already have, such as rum.json.
seccompProfile: ""

# Pages travel by DPDK over an SR-IOV virtual function. docs/operating/kubernetes.md lists what the nodes need.
dpdk: false
# Runs an agent on each node with the label rum.io/agent=true, through which its programs use DPDK.
agent: false
# The SR-IOV device plugin's resource, and the NetworkAttachmentDefinition of Multus ("" for none).
dpdkResource: rum.io/sriov
dpdkNetwork: rum-sriov
# What follows "-a ADDRESS" in the DPDK arguments of silos and agents (docs/operating/dpdk.md).
dpdkArguments: "-- --wait busy"
# The 2 MiB huge pages of a silo and of an agent.
hugePages: 1Gi
agentHugePages: 256Mi
