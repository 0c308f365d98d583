{{- if .Values.networkPolicy.enabled }}
# Without TLS, anyone who reaches the Raft port can impersonate a node.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "lockstep.baseName" . }}
spec:
  podSelector: {{- include "lockstep.selector" . | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: raft}]
      from:
        - podSelector: {{- include "lockstep.selector" . | nindent 12 }}
    - ports: [{port: {{ include "lockstep.clientPort" . }}}, {port: admin}]
      from:
        - podSelector: {} # this namespace
    {{- if eq .Values.application "custom" }}
    # Nodes call each other's shards, on a port that the service's image may choose.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: lockstep-{{ include "lockstep.baseName" . }}
    {{- end }}
    {{- with and (include "lockstep.shardsPort" .) .Values.shards }}{{ with .clients }}
    - ports: [{port: shards}]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}{{ end }}
    {{- with .Values.networkPolicy.clients }}
    - ports: [{port: {{ include "lockstep.clientPort" $ }}}]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- with .Values.networkPolicy.monitoringNamespace }}
    - ports: [{port: admin}]
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ quote . }}
    {{- end }}
{{- end }}
