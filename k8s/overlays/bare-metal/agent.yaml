# One virtual function for all programs of a node. A pod uses it by mounting the node's /run/rum-agent
# (docs/operating/agent.md).
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: rum-agent
  labels:
    app.kubernetes.io/name: rum-agent
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: rum-agent
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rum-agent
      annotations:
        k8s.v1.cni.cncf.io/networks: rum-sriov
    spec:
      nodeSelector:
        rum.io/agent: "true"
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        # The kubelet creates the socket's directory for root, and programs trust only its owner.
        runAsUser: 0
        runAsGroup: 0
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: agent
          image: localhost/rum:0.5.0
          command: [rum, agent]
          # silos.yaml explains this argument and the capabilities.
          args: ["--dpdk=-a $(PCIDEVICE_RUM_IO_SRIOV) $(RUM_AGENT_DPDK)"]
          env:
            - name: RUM_AGENT_DPDK
              value: "-- --wait busy"
            # DPDK's default, /var/run, is read-only.
            - name: RUNTIME_DIRECTORY
              value: /dev/shm
            - name: RUM_AGENT_LOG_FORMAT
              value: json
          resources:
            requests:
              cpu: "1"
              memory: 512Mi
              hugepages-2Mi: 256Mi
              rum.io/sriov: "1"
            limits:
              cpu: "1"
              memory: 512Mi
              hugepages-2Mi: 256Mi
              rum.io/sriov: "1"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [IPC_LOCK, NET_ADMIN, NET_RAW, SYS_NICE]
          volumeMounts:
            - name: socket
              mountPath: /run/rum-agent
            - name: hugepages
              mountPath: /dev/hugepages
      volumes:
        - name: socket
          hostPath:
            path: /run/rum-agent
            type: DirectoryOrCreate
        - name: hugepages
          emptyDir:
            medium: HugePages-2Mi
