application: custom
replicas: 5
shards:
  enabled: true
  clients: [{podSelector: {matchLabels: {app: shop}}}]
