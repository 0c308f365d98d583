{{/* What protects each port. Each template is empty if its feature is off. */}}
{{- define "lockstep.full" -}}
{{ if ne (toString .Values.security) "partial" }}true{{ end }}
{{- end }}

{{- define "lockstep.generatedCertificates" -}}
{{ include "lockstep.baseName" . }}-certificates
{{- end }}

{{/* The Secret for a port that needs TLS and has no Secret of its own. */}}
{{- define "lockstep.defaultCertificates" -}}
{{ if .Values.tls.certManager.issuerRef }}{{ include "lockstep.baseName" . }}-tls
{{- else }}{{ include "lockstep.generatedCertificates" . }}{{ end }}
{{- end }}

{{- define "lockstep.tlsSecret" -}}
{{ with .Values.tls }}{{ if .existingSecret }}{{ .existingSecret }}
{{- else if or .certManager.issuerRef .migration (include "lockstep.full" $) }}
  {{- include "lockstep.defaultCertificates" $ }}
{{- end }}{{ end }}
{{- end }}

{{- define "lockstep.adminTlsSecret" -}}
{{ .Values.admin.tlsSecret | default (and (include "lockstep.full" .) (include "lockstep.defaultCertificates" .)) }}
{{- end }}

{{- define "lockstep.redisTlsSecret" -}}
{{ if eq .Values.application "kv" }}
  {{- .Values.service.tlsSecret | default (and (include "lockstep.full" .) (include "lockstep.defaultCertificates" .)) }}
{{- end }}
{{- end }}

{{/* The ports that use the generated certificate, separated by commas. Each is the prefix of its variables. */}}
{{- define "lockstep.portsWithGeneratedCertificate" -}}
{{- $ports := list }}
{{- if not .Values.tls.certManager.issuerRef }}
  {{- if and (include "lockstep.tlsSecret" .) (not .Values.tls.existingSecret) }}{{ $ports = append $ports "TLS" }}{{ end }}
  {{- if and (include "lockstep.adminTlsSecret" .) (not .Values.admin.tlsSecret) }}{{ $ports = append $ports "ADMIN_TLS" }}{{ end }}
  {{- if and (include "lockstep.redisTlsSecret" .) (not .Values.service.tlsSecret) }}{{ $ports = append $ports "REDIS_TLS" }}{{ end }}
{{- end }}
{{- join "," $ports }}
{{- end }}

{{/* Whether the service has keys of its own for the TLS of the shards' port. */}}
{{- define "lockstep.ownShardsTls" -}}
{{ if regexMatch "(?i)client.?(server.?)?(tls|plaintext)" (include "lockstep.ownKeys" .) }}true{{ end }}
{{- end }}

{{/* Whether the shards' port gets the nodes' certificate, and the password as its token. */}}
{{- define "lockstep.protectsShards" -}}
{{ if and (include "lockstep.shardsPort" .) (not (include "lockstep.ownShardsTls" .))
     (or (include "lockstep.full" .) (include "lockstep.portsWithGeneratedCertificate" .)) }}true{{ end }}
{{- end }}

{{- define "lockstep.passwordSecret" -}}
{{ with .Values.password }}{{ if .existingSecret }}{{ .existingSecret }}
{{- else if or .generate (include "lockstep.protectsShards" $) (and (include "lockstep.full" $) (eq $.Values.application "kv")) }}
  {{- include "lockstep.baseName" $ }}-password
{{- end }}{{ end }}
{{- end }}

{{/* The names that a certificate needs to serve every port, separated by commas. */}}
{{- define "lockstep.certificateNames" -}}
{{- $service := print (include "lockstep.baseName" .) "." .Release.Namespace }}
{{- range include "lockstep.nodes" . | splitList "," }}{{ . }},{{ . }}.{{ regexReplaceAll "[0-9]+$" . "peers" }},{{ end }}
{{- include "lockstep.baseName" . }},{{ $service }},{{ $service }}.svc,{{ $service }}.svc.cluster.local,localhost
{{- end }}

{{/*
The protection that the values ask for, named as in removedSecurity and separated by commas. It omits what full security
generates, so that a forgotten Secret is not replaced unnoticed. Helm keeps the variables that it did not set.
*/}}
{{- define "lockstep.security" -}}
{{- $v := .Values }}
{{- $kept := list }}
{{- if lookup "apps/v1" "StatefulSet" .Release.Namespace (include "lockstep.baseName" .) }}
  {{- $kept = include "lockstep.adoptedSecurity" . | splitList "," }}
{{- end -}}
{{ list (and (include "lockstep.full" .) "full") (and (or $v.password.generate $v.password.existingSecret) "password")
     (and (or $v.tls.existingSecret $v.tls.certManager.issuerRef) "tls") (and $v.service.tlsSecret "service.tlsSecret")
     (and $v.admin.tlsSecret "admin.tlsSecret") | concat $kept | compact | uniq | join "," }}
{{- end }}
