{{/* The names of all nodes, separated by commas. */}}
{{- define "lockstep.nodes" -}}
{{- range $i := until (int .Values.replicas) }}{{ if $i }},{{ end }}{{ $.Release.Name }}-{{ $i }}{{ end }}
{{- if .Values.witness.enabled }},{{ .Release.Name }}-witness-0{{ end }}
{{- end }}

{{/* A node's address is POD.STATEFULSET-peers. */}}
{{- define "lockstep.peers" -}}
{{- range $i, $node := include "lockstep.nodes" . | splitList "," }}
  {{- if $i }},{{ end }}{{ $node }}={{ $node }}.{{ regexReplaceAll "[0-9]+$" $node "peers" }}:7100
{{- end }}
{{- end }}

{{/* The variables of the installed StatefulSet, or else of its orphaned pod, as JSON. Empty under `helm template`. */}}
{{- define "lockstep.installedEnv" -}}
{{- $env := dict }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
  {{- range (first .spec.template.spec.containers).env }}{{ $_ := set $env .name .value }}{{ end }}
{{- else }}
  {{- with lookup "v1" "Pod" .Release.Namespace (print .Release.Name "-0") }}{{ if not .metadata.ownerReferences }}
    {{- range (first .spec.containers).env }}{{ $_ := set $env .name .value }}{{ end }}
  {{- end }}{{ end }}
{{- end }}
{{- toJson $env }}
{{- end }}

{{/* The installed cluster name and founders, as JSON. The plain manifest has them only in its StatefulSet. */}}
{{- define "lockstep.installed" -}}
{{- with lookup "v1" "ConfigMap" .Release.Namespace (print .Release.Name "-identity") }}
  {{- toJson .data }}
{{- else }}
  {{- $env := include "lockstep.installedEnv" . | fromJson }}
  {{- dict "cluster" $env.LOCKSTEP_CLUSTER "founders" $env.LOCKSTEP_FOUNDERS | toJson }}
{{- end }}
{{- end }}

{{- define "lockstep.cluster" -}}
{{ coalesce .Values.cluster (include "lockstep.installed" . | fromJson).cluster .Release.Name }}
{{- end }}

{{/*
Founders must be peers. Once one has left, all nodes become the founders: bootstrap needs every founder to be empty, so
a shorter list would let fewer lost volumes start an empty group.
*/}}
{{- define "lockstep.founders" -}}
{{- $nodes := include "lockstep.nodes" . }}
{{- $founders := coalesce (join "," .Values.founders) (include "lockstep.installed" . | fromJson).founders $nodes }}
{{- range splitList "," $founders }}
  {{- if not (has . (splitList "," $nodes)) }}{{ $founders = $nodes }}{{ end }}
{{- end }}
{{- $founders }}
{{- end }}

{{/* Selects all nodes, including the witness. */}}
{{- define "lockstep.selector" -}}
{{- $suffix := ternary "-restore" "" .Values.restore.enabled }}
{{- if .Values.witness.enabled -}}
matchExpressions:
  - key: app.kubernetes.io/name
    operator: In
    values: [lockstep-{{ .Release.Name }}{{ $suffix }}, lockstep-{{ .Release.Name }}-witness{{ $suffix }}]
{{- else -}}
matchLabels:
  app.kubernetes.io/name: lockstep-{{ .Release.Name }}{{ $suffix }}
{{- end }}
{{- end }}

{{- define "lockstep.statefulSets" -}}
{{ .Release.Name }}{{ if .Values.witness.enabled }} {{ .Release.Name }}-witness{{ end }}
{{- end }}

{{- define "lockstep.image" -}}
{{- with .Values.image }}{{ .repository }}:{{ .tag }}{{ with .digest }}@{{ . }}{{ end }}{{ end }}
{{- end }}

{{- define "lockstep.clientPort" -}}
{{ eq .Values.application "kv" | ternary "redis" "client" }}
{{- end }}

{{/* The next two are empty if the feature is off. */}}
{{- define "lockstep.tlsSecret" -}}
{{ if .Values.tls.certManager.issuerRef }}{{ .Release.Name }}-tls{{ else }}{{ .Values.tls.existingSecret }}{{ end }}
{{- end }}

{{- define "lockstep.passwordSecret" -}}
{{ if .Values.password.generate }}{{ .Release.Name }}-password{{ else }}{{ .Values.password.existingSecret }}{{ end }}
{{- end }}

{{/* The values that are set and protect the data, separated by commas. */}}
{{- define "lockstep.security" -}}
{{ list (and (include "lockstep.passwordSecret" .) "password") (and (include "lockstep.tlsSecret" .) "tls")
     (and .Values.service.tlsSecret "service.tlsSecret") | compact | join "," }}
{{- end }}
