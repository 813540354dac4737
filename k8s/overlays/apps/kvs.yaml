apiVersion: v1
kind: Service
metadata:
  name: rum-kvs
spec:
  selector:
    app.kubernetes.io/name: rum-kvs
  ports:
    - name: redis
      port: 6379
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: rum-kvs
spec:
  replicas: 1
  # One server has a store at a time. The new pod stands by, and takes over when the old one exits.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: rum-kvs
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rum-kvs
        rum/client: "true"
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "6459"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 7400
        runAsGroup: 7400
        # Who may read the key.
        fsGroup: 7400
        # RuntimeDefault forbids userfaultfd, without which there is no remote memory. Stricter than this: docs/operating/kubernetes.md
        seccompProfile:
          type: Unconfined
      initContainers:
        # The server would exit while a new cluster has fewer silos than copies. In an upgrade it follows the silos, so
        # that the pause of its takeover does not add to theirs.
        - name: wait
          image: localhost/rum:0.5.0
          command: [rum, cluster, wait, --upgraded, --machines, /etc/rum/machines.csv]
          env:
            - name: RUM_KEY_FILE
              value: /etc/rum-key/app.key
          resources:
            requests:
              cpu: 100m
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
            - name: machines
              mountPath: /etc/rum
              readOnly: true
            - name: key
              mountPath: /etc/rum-key
              readOnly: true
      containers:
        - name: server
          image: localhost/rum:0.5.0
          command: [rum-kvs]
          env:
            - name: RUM_KVS_MACHINES
              value: /etc/rum/machines.csv
            - name: RUM_KEY_FILE
              value: /etc/rum-key/app.key
            - name: RUM_KVS_STANDBY
              value: "true"
            - name: RUM_KVS_BIND
              value: 0.0.0.0
            # Keep it well below a silo's memory: writes are refused unless the silos have room for a checkpoint of it.
            - name: RUM_KVS_MEMORY
              value: 1G
            - name: RUM_KVS_HTTP
              value: 0.0.0.0:6459
            - name: RUM_KVS_LOG_FORMAT
              value: json
            - name: RUM_KVS_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: rum-kvs
                  key: password
          ports:
            - name: redis
              containerPort: 6379
            - name: http
              containerPort: 6459
          resources:
            requests:
              cpu: "1"
              memory: 3Gi
            limits:
              cpu: "2"
              memory: 3Gi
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
              path: /health/standby
              port: http
            periodSeconds: 2
            failureThreshold: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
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
            secretName: rum-kvs-key
            defaultMode: 0440
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
