replicas: 1
antiAffinity: none
backups: {enabled: false}
networkPolicy: {enabled: false, allowOpenPeerPort: true}
security: partial
