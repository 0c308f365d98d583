# Later upgrades read these. Like the volumes that it describes, it outlives the release.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "lockstep.baseName" . }}-identity
  annotations: {helm.sh/resource-policy: keep}
data:
  cluster: {{ include "lockstep.cluster" . | quote }}
  founders: {{ include "lockstep.founders" . }}
  nodes: {{ include "lockstep.nodes" . }}
  security: {{ include "lockstep.security" . | quote }}
  restoring: {{ ternary "true" "" .Values.restore.enabled | quote }}
  nameUnconfirmed: {{ include "lockstep.nameUnconfirmed" . | quote }}
  {{- if include "lockstep.shardsPort" . }}
  shards: "true"
  {{- end }}
  chart: {{ quote .Chart.Name }}
{{- with .Values.fullnameOverride }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "lockstep.nameRecord" $ }}
data:
  name: {{ quote . }}
{{- end }}
