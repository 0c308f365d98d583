tls: {existingSecret: nodes, perNode: true}
admin: {existingSecret: operators, tlsSecret: admin}
password: {existingSecret: clients}
service: {type: LoadBalancer, tlsSecret: redis, annotations: {example.org/internal: "true"}}
networkPolicy:
  clients: [{ipBlock: {cidr: 192.0.2.0/24}}]
