{{- if .Values.tls.certManager.issuerRef }}
# The pods of a StatefulSet mount the same Secrets, so one certificate names all nodes.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "lockstep.baseName" . }}
spec:
  secretName: {{ include "lockstep.tlsSecret" . }}
  commonName: {{ include "lockstep.baseName" . }}-0
  dnsNames: [{{ include (include "lockstep.full" . | empty | ternary "lockstep.nodes" "lockstep.certificateNames") . }}]
  duration: {{ .Values.tls.certManager.duration }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  issuerRef: {{- toYaml .Values.tls.certManager.issuerRef | nindent 4 }}
{{- end }}
