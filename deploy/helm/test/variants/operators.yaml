replicas: 5
antiAffinity: preferred
zoneSpread: preferred
storage: {size: 1024Gi, storageClass: fast}
tls:
  certManager:
    issuerRef: {name: nodes, kind: Issuer}
podMonitor: {enabled: true, labels: {release: prometheus}}
alerts: {enabled: true}
