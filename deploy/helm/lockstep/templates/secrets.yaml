{{- $generated := dict }}
{{- if not .Values.admin.existingSecret }}{{ $_ := set $generated "admin" "token" }}{{ end }}
{{- if .Values.password.generate }}{{ $_ := set $generated "password" "password" }}{{ end }}
{{- range $suffix, $key := $generated }}
{{- $name := print $.Release.Name "-" $suffix }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  annotations: {helm.sh/resource-policy: keep}
data:
  {{ $key }}: {{ lookup "v1" "Secret" $.Release.Namespace $name | dig "data" $key (randAlphaNum 48 | b64enc) | quote }}
{{- end }}
