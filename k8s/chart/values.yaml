image: localhost/rum:0.3.0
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

# Change these two only to add keys to a cluster that has none (docs/KUBERNETES.md).
security: require
serverKey: /etc/rum-key/app.key

# The Redis-compatible and the S3-compatible server.
kvs: false
s3: false
# The cache of rum-kvs, well below a silo's memory, and its container's limit.
kvsMemory: 1G
kvsLimit: 3Gi
# Installs a device plugin, so that the servers can keep the default seccomp profile.
userfaultfd: false
