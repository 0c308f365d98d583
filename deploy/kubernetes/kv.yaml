# Three nodes of the key-value server. Create the secret kv-admin first; see ../README.md.
apiVersion: v1
kind: Service
metadata:
  name: kv-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes must find each other before they are ready
  selector:
    app.kubernetes.io/name: lockstep-kv
  ports:
    - {name: raft, port: 7100, targetPort: raft}
    - {name: admin, port: 8080, targetPort: admin}
---
# For clients. Every ready node serves reads and writes.
apiVersion: v1
kind: Service
metadata:
  name: kv
spec:
  selector:
    app.kubernetes.io/name: lockstep-kv
  ports:
    - {name: redis, port: 6379, targetPort: redis}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kv
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: IfHealthyBudget # an unready pod may still vote
  selector:
    matchLabels:
      app.kubernetes.io/name: lockstep-kv
---
# Without TLS, anyone who reaches the Raft port can impersonate a node. Redis clients need no password unless you set
# LOCKSTEP_REQUIREPASS from a Secret. The probes use HTTP and work either way.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: kv
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: lockstep-kv
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: raft}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: lockstep-kv
    - ports: [{port: redis}, {port: admin}]
      from:
        - podSelector: {} # this namespace
    - ports: [{port: admin}]
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kv
spec:
  replicas: 3
  serviceName: kv-peers
  podManagementPolicy: Parallel # bootstrap needs all pods, and readiness needs a quorum
  updateStrategy:
    type: OnDelete # RollingUpdate can stop a pod while another is down; use rollout.sh
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: lockstep-kv
  template:
    metadata:
      labels:
        app.kubernetes.io/name: lockstep-kv
    spec:
      terminationGracePeriodSeconds: 30 # a node may take 20 s to hand over and finish its requests
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity: # two voters on one machine would fail together
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: lockstep-kv
      containers:
        - name: kv
          image: lockstep-kv:local # built from examples/kv/Dockerfile
          env:
            - name: LOCKSTEP_NODE
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: LOCKSTEP_CLUSTER
              value: kv
            - name: LOCKSTEP_PEERS # one entry for each replica
              value: kv-0=kv-0.kv-peers:7100,kv-1=kv-1.kv-peers:7100,kv-2=kv-2.kv-peers:7100
            - name: LOCKSTEP_FOUNDERS # stays the same when the cluster grows
              value: kv-0,kv-1,kv-2
            - name: LOCKSTEP_DATA
              value: /data/raft
            - name: LOCKSTEP_BACKUP_DIRECTORY # a set every hour; the last 24 are kept
              value: /backups
            - name: LOCKSTEP_TRANSPORT_BIND_ADDRESS # the pod's own name may not resolve yet
              value: 0.0.0.0:7100
            - name: LOCKSTEP_PLAINTEXT # relies on the NetworkPolicy
              value: "true"
            - name: LOCKSTEP_ADMIN_ADVERTISE
              value: http://$(LOCKSTEP_NODE).kv-peers:8080
            - name: LOCKSTEP_ADMIN_TOKEN_FILE
              value: /etc/lockstep/token
            - name: JAVA_TOOL_OPTIONS # leaves memory for direct buffers and the page cache
              value: -XX:MaxRAMPercentage=50
          ports:
            - {name: redis, containerPort: 6379}
            - {name: raft, containerPort: 7100}
            - {name: admin, containerPort: 8080}
          startupProbe: # the port opens after log recovery; allow ten minutes
            httpGet: {path: /live, port: admin}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /live, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe: # an election does not take the pods out of service
            httpGet: {path: /ready, port: admin}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 4
          resources: # no CPU limit: throttling delays heartbeats
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: backups, mountPath: /backups}
            - {name: token, mountPath: /etc/lockstep, readOnly: true}
            - {name: tmp, mountPath: /tmp} # Netty unpacks its native library here
      volumes:
        - name: token
          secret: {secretName: kv-admin, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi} # 4 GiB plus six times the state
    - metadata:
        name: backups
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 25Gi} # backup.keep + 1 times the state
