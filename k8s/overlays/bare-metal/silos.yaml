apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rum-silo
spec:
  # Snapshots need about four times the silo's memory.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 256Gi
  template:
    spec:
      containers:
        - name: silo
          env:
            - name: RUM_SILO_MEMORY
              value: 64G
            - name: RUM_SILO_TRANSPORT
              value: dpdk
            # The pod sees no other function than its own.
            - name: RUM_SILO_DPDK
              value: "-- --wait busy"
          resources:
            requests:
              cpu: "4"
              memory: 72Gi
              hugepages-2Mi: 1Gi
              rum.io/sriov: "1"
            limits:
              cpu: "4"
              memory: 72Gi
              hugepages-2Mi: 1Gi
              rum.io/sriov: "1"
          securityContext:
            capabilities:
              add: [IPC_LOCK]
          volumeMounts:
            - name: hugepages
              mountPath: /dev/hugepages
      volumes:
        - name: hugepages
          emptyDir:
            medium: HugePages-2Mi
