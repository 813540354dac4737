# Who may reach silos: each other, and pods with the label rum/client. Without keys this is the only lock.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: rum-silo
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: rum-silo
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: rum-silo
        - podSelector:
            matchLabels:
              rum/client: "true"
      ports:
        - port: pages
          protocol: UDP
        # Tells a silo that a program has exited, so that its memory is not kept for the grace period.
        - port: exits
          protocol: TCP
        # Orleans' gateway, for .NET clients.
        - port: gateway
          protocol: TCP
        # The shared map, its cache and its grain storage.
        - port: map
          protocol: TCP
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: rum-silo
      ports:
        # Orleans, between silos.
        - port: 7400
          protocol: TCP
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: rum-silo
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - port: http
          protocol: TCP
