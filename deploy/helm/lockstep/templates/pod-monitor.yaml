{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "lockstep.baseName" . }}
  labels: {{- toYaml .Values.podMonitor.labels | nindent 4 }}
spec:
  selector: {{- include "lockstep.selector" . | nindent 4 }}
  podMetricsEndpoints:
    - port: admin
      path: /metrics
      {{- with include "lockstep.adminTlsSecret" . }}
      scheme: https
      tlsConfig: # all pods share a certificate, which names no IP address
        serverName: {{ include "lockstep.baseName" $ }}-0
        ca: {secret: {name: {{ quote . }}, key: ca.crt}}
      {{- end }}
      interval: {{ .Values.podMonitor.interval }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ .Release.Namespace }}/{{ include "lockstep.baseName" . }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
