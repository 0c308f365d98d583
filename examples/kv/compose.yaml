# Three nodes on one machine. See docs/guides/containers.md.
name: lockstep-kv

x-node: &node
  build:
    context: .
    args:
      - BASE # from the environment, if set
  environment:
    LOCKSTEP_CLUSTER: demo
    LOCKSTEP_PEERS: n1=n1:7100,n2=n2:7100,n3=n3:7100
    LOCKSTEP_PLAINTEXT: "true" # the Raft port is not published
    LOCKSTEP_REDIS_UNPROTECTED: "true" # the Redis port is published on loopback only
  cap_drop: [ALL]
  restart: unless-stopped
  stop_grace_period: 25s # a node may take 20 s to finish its requests

# Clients are not authenticated, so the ports are published on loopback only.
services:
  n1:
    <<: *node
    command: [--node, n1]
    ports: ["127.0.0.1:6381:6379", "127.0.0.1:8081:8080"]
    volumes: ["n1:/data"]
  n2:
    <<: *node
    command: [--node, n2]
    ports: ["127.0.0.1:6382:6379", "127.0.0.1:8082:8080"]
    volumes: ["n2:/data"]
  n3:
    <<: *node
    command: [--node, n3]
    ports: ["127.0.0.1:6383:6379", "127.0.0.1:8083:8080"]
    volumes: ["n3:/data"]

volumes:
  n1:
  n2:
  n3:
