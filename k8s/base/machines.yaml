apiVersion: v1
kind: ConfigMap
metadata:
  name: rum-machines
data:
  machines.csv: |
    # The headless service. It has the addresses of all silos, ready or not.
    rum-silos
