# Alert rules for Prometheus, and a dashboard that Grafana's sidecar finds by its label. docs/operating/alerts.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
generatorOptions:
  disableNameSuffixHash: true
configMapGenerator:
  - name: rum-rules
    files: [rules.yaml]
  - name: rum-dashboard
    files: [dashboard.json]
    options:
      labels: { grafana_dashboard: "1" }
