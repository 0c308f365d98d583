{{- range include "lockstep.statefulSets" . | splitList " " }}
apiVersion: v1
kind: Service
metadata:
  name: {{ . }}-peers
  annotations: # a service mesh must not try to detect the protocol
    config.linkerd.io/opaque-ports: "7100{{ with include "lockstep.shardsPort" $ }},{{ . }}{{ end }}"
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes must find each other before they are ready
  selector:
    app.kubernetes.io/name: lockstep-{{ . }}
  ports:
    - {name: raft, port: 7100, targetPort: raft, appProtocol: tcp}
    {{- with include "lockstep.shardsPort" $ }}
    - {name: shards, port: {{ . }}, targetPort: shards, appProtocol: tcp}
    {{- end }}
    - {name: admin, port: {{ $.Values.admin.port }}, targetPort: admin}
---
{{- end }}
{{- $port := include "lockstep.clientPort" . }}
# For clients. Every ready node serves reads and writes.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "lockstep.baseName" . }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    app.kubernetes.io/name: lockstep-{{ include "lockstep.baseName" . }}
  ports:
    - {name: {{ $port }}, port: {{ .Values.service.port }}, targetPort: {{ $port }}}
