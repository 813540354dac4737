# One virtual function for all programs of a node. A pod uses it by mounting the node's /run/rum-agent (docs/AGENT.md).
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
    spec:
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
          image: localhost/rum:0.3.0
          command: [rum, agent]
          env:
            # The pod sees no other function than its own.
            - name: RUM_AGENT_DPDK
              value: "-- --wait busy"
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
              add: [IPC_LOCK]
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
