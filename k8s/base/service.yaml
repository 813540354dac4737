apiVersion: v1
kind: Service
metadata:
  name: rum-silos
  labels:
    app.kubernetes.io/name: rum-silo
spec:
  clusterIP: None
  # Silos find each other before they are ready; the first ones could never become so otherwise.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: rum-silo
  ports:
    - name: pages
      port: 7400
      protocol: UDP
    - name: gateway
      port: 7440
      protocol: TCP
    - name: map
      port: 7460
      protocol: TCP
    - name: http
      port: 7480
      protocol: TCP
