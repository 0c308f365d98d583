apiVersion: v2
name: lockstep
description: A cluster of Lockstep's key-value server, or of a service that embeds Lockstep
type: application
version: 0.12.0-SNAPSHOT
appVersion: 0.12.0-SNAPSHOT
# Before 1.34, parallel pods ignore minReadySeconds. In 1.35.0 to 1.35.3, a rollback does not replace a broken pod.
# Argo CD and `helm template` report every 1.35 as 1.35.0, so that version is not known to be bad.
kubeVersion: ">=1.34.0-0 <1.35.1-0 || >=1.35.4-0"
