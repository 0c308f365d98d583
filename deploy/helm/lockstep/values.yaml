# README.md describes each value.
fullnameOverride: "" # names the objects and nodes; default: the release's name. kv has the pods kv-0, kv-1 and kv-2
application: kv # or custom, for your own service
image:
  repository: lockstep-kv # built from examples/kv/Dockerfile
  tag: local
  digest: ""
  pullPolicy: ""
  pullSecrets: []

replicas: 3 # without the witness
cluster: "" # default: as installed, at first the objects' name
founders: [] # default: as installed, at first all nodes
join: false # nodes that are not founders join by themselves, so raising replicas grows the cluster
removedMembers: [] # the nodes that an upgrade may stop, after retire.sh
removedSecurity: [] # what an upgrade may turn off: full, password, tls, service.tlsSecret or admin.tlsSecret
config: {} # further configuration keys, such as election-timeout: 2s
shards: # for a custom application that runs a shard set
  enabled: false # configures the port for calls by key, and refuses to stop a node before retire.sh has moved its shards
  port: 7200
  clients: [] # admitted to that port besides the nodes

storage:
  size: 10Gi # 4 GiB plus six times the state
  storageClass: ""
backups:
  enabled: true
  interval: 1h
  keep: 24
  size: 25Gi # keep + 1 times the state
  storageClass: ""
restore:
  enabled: false # idle pods on the nodes' volumes; delete the StatefulSets before you change this

antiAffinity: required # or preferred, or none
zoneSpread: none # or preferred, or required
nodeSelector: {}
tolerations: []
priorityClassName: ""

witness: # the pod NAME-witness-0, in a StatefulSet of its own
  enabled: false
  image: "" # an image of the KV server; default: the nodes' image
  storage:
    size: 5Gi
    storageClass: ""
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}
  nodeSelector: {}
  tolerations: []

# full: TLS and authentication on every port, with generated secrets unless the values below name others.
# partial: only what the values below name. Default: full; an older release and `helm template` must choose.
security: ""
tls: # between nodes
  existingSecret: "" # ca.crt, tls.key, and a tls.crt with the name DNS:NODE for every node
  perNode: false # the Secret has NODE.crt and NODE.key instead
  migration: "" # dial-plaintext, then dial-tls: the two upgrades that turn TLS on in a running cluster
  certManager:
    issuerRef: {} # name, kind and group
    duration: 2160h
admin:
  port: 8080
  existingSecret: "" # with the key token; default: generates NAME-admin
  tlsSecret: "" # ca.crt, tls.key, and a tls.crt with the names NODE and NODE.STATEFULSET-peers for every node
password: # of Redis clients, or of the shards' port
  generate: false # generates NAME-password even with partial security
  existingSecret: "" # with the key password
service:
  type: ClusterIP
  port: 6379
  annotations: {}
  tlsSecret: "" # tls.crt and tls.key, for Redis clients
networkPolicy:
  enabled: true
  allowOpenPeerPort: false # permits running with neither the policy nor TLS
  clients: [] # admitted besides the pods of this namespace
  monitoringNamespace: monitoring

podMonitor:
  enabled: false
  interval: 15s
  labels: {}
alerts:
  enabled: false
  labels: {}

resources: # no CPU limit: throttling delays heartbeats
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}
javaOptions: -XX:MaxRAMPercentage=50 # leaves memory for direct buffers and the page cache
rollingUpdate: # Kubernetes replaces the pods, and each waits until it is safe to stop
  maxWaitSeconds: 900 # a pod then stops even if the quorum needs it; added to terminationGracePeriodSeconds
minReadySeconds: 10
terminationGracePeriodSeconds: 30 # a node may take 20 s to hand over and finish its requests
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
serviceAccountName: ""
podLabels: {}
podAnnotations: {}
command: []
args: []
env: []
envFrom: []
volumes: []
volumeMounts: []
