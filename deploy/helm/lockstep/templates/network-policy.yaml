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
    {{- if include "lockstep.shardsPort" . }}
    - ports: [{port: shards}]
      from:
        - podSelector: {{- include "lockstep.selector" . | nindent 12 }}
        {{- with .Values.shards.clients }}{{ toYaml . | nindent 8 }}{{ end }}
    {{- end }}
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
