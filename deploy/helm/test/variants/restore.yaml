replicas: 2
witness: {enabled: true}
restore: {enabled: true}
