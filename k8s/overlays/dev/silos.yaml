apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rum-silo
spec:
  replicas: 1
  volumeClaimTemplates: null
  template:
    spec:
      terminationGracePeriodSeconds: 30
      initContainers: null
      containers:
        - name: silo
          env:
            - name: RUM_SILO_INIT
              value: "true"
            - name: RUM_SILO_MEMORY
              value: 512M
          resources:
            requests:
              cpu: 250m
              memory: 1Gi
            limits:
              cpu: "1"
              memory: 1Gi
          lifecycle: null
      volumes:
        - name: data
          emptyDir: {}
