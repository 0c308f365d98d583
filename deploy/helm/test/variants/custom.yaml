application: custom
image: {repository: "registry.example.org:5000/orders", tag: "20240101", pullPolicy: Always, pullSecrets: [registry]}
replicas: 2
witness: {enabled: true, image: "lockstep-kv:local"}
zoneSpread: preferred
service: {port: 8080}
admin: {port: 8081}
config: {election-timeout: 2s, snapshot-entries: 10000000, backup.compress: true}
command: [java]
args: [-jar, /opt/orders.jar]
env: [{name: PROFILE, value: production}]
envFrom: [{secretRef: {name: orders}}]
volumes: [{name: cache, emptyDir: {}}]
volumeMounts: [{name: cache, mountPath: /cache}]
serviceAccountName: default
tolerations: [{key: storage, operator: Exists}]
podLabels: {team: orders}
podAnnotations: {example.org/owner: orders}
