replicas: 2
witness:
  enabled: true
  nodeSelector: {topology.kubernetes.io/zone: c}
zoneSpread: required
tls: {existingSecret: nodes}
password: {generate: true}
