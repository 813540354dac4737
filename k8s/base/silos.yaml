apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rum-silo
  labels:
    app.kubernetes.io/name: rum-silo
spec:
  serviceName: rum-silos
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: rum-silo
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rum-silo
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7480"
    spec:
      serviceAccountName: rum-silo
      automountServiceAccountToken: true
      # Else Kubernetes names services in variables that begin as RUM's own do.
      enableServiceLinks: false
      # preStop has 14 minutes of it, and the last snapshot 10.
      terminationGracePeriodSeconds: 1500
      securityContext:
        runAsNonRoot: true
        runAsUser: 7400
        runAsGroup: 7400
        fsGroup: 7400
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: rum-silo
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: rum-silo
      initContainers:
        # Returns at once if the volume holds a cluster. Otherwise the first pod runs rum cluster init, but only after
        # every replica has reported an empty volume; the others wait for a cluster to join.
        - name: init
          image: localhost/rum:0.5.0
          command: [rum, kubernetes, init, --data, /var/lib/rum, --copies, $(COPIES)]
          env:
            - name: COPIES
              value: "2"
            - name: RUM_SILO_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RUM_SILO_SELF
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          resources:
            requests:
              cpu: "2"
              memory: 256Mi
            limits:
              cpu: "2"
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/rum
      containers:
        - name: silo
          image: localhost/rum:0.5.0
          command: [rum, silo, run]
          # Do not set RUM_SILO_PLANE. A new cluster records the Orleans plane in its council, and an older one stays on
          # the static plane until rum cluster plane orleans. The variable would override that record.
          env:
            - name: RUM_SILO_SECURITY
              value: require
            - name: RUM_SILO_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RUM_SILO_SELF
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            # The rack, where the cluster gives pods their node's zone as a label.
            - name: RUM_SILO_LABEL
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            - name: RUM_MACHINES
              value: /etc/rum/machines.csv
            - name: RUM_SILO_MACHINES
              value: /etc/rum/machines.csv
            - name: RUM_SILO_DATA
              value: /var/lib/rum
            - name: RUM_SILO_MEMORY
              value: 4G
            - name: RUM_SILO_SNAPSHOT_EVERY
              value: 1m
            - name: RUM_SILO_SNAPSHOT_ON_STOP
              value: "true"
            - name: RUM_SILO_TRANSPORT
              value: udp
            - name: RUM_SILO_KEY_FILE
              value: /etc/rum-key/cluster.key
            # For commands in the pod, such as that of preStop.
            - name: RUM_KEY_FILE
              value: /etc/rum-key/cluster.key
            - name: RUM_SILO_HTTP
              value: 0.0.0.0:7480
            # Without the secret, each silo logs a password of its own.
            - name: RUM_SILO_DASHBOARD_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: rum-dashboard
                  key: password
                  optional: true
            - name: RUM_SILO_LOG_FORMAT
              value: json
            - name: DOTNET_EnableDiagnostics
              value: "0"
          # Orleans also listens on TCP 7400. It is not listed, because kubectl apply confuses ports of the same number.
          ports:
            - name: pages
              containerPort: 7400
              protocol: UDP
            - name: exits
              containerPort: 7420
              protocol: TCP
            - name: gateway
              containerPort: 7440
              protocol: TCP
            - name: map
              containerPort: 7460
              protocol: TCP
            - name: http
              containerPort: 7480
              protocol: TCP
          # Equal, so that the kernel ends others first: a silo's pages go with it.
          resources:
            requests:
              cpu: "2"
              memory: 5Gi
            limits:
              cpu: "2"
              memory: 5Gi
          startupProbe:
            httpGet:
              path: /health/live
              port: http
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /health/live
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /health/ready
              port: http
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec:
                # A pod that is scaled away drains its silo. Any other waits until its pages have another copy.
                command: [rum, kubernetes, pre-stop, --for, 840s]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/rum
            - name: machines
              mountPath: /etc/rum
              readOnly: true
            - name: key
              mountPath: /etc/rum-key
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: machines
          configMap:
            name: rum-machines
        - name: key
          secret:
            secretName: rum-cluster-key
            defaultMode: 0440
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 16Gi
