apiVersion: v2
name: lockstep
description: A cluster of Lockstep's key-value server, or of a service that embeds Lockstep
type: application
version: 0.11.0-SNAPSHOT
appVersion: 0.11.0-SNAPSHOT
kubeVersion: ">=1.27.0-0"
