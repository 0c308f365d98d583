{{/* Names the objects and nodes. A parent chart called lockstep defines lockstep.name and lockstep.fullname itself. */}}
{{- define "lockstep.baseName" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/* The ConfigMap in which later upgrades find fullnameOverride. A release may have this chart under several aliases. */}}
{{- define "lockstep.nameRecord" -}}
{{ .Release.Name }}-{{ .Chart.Name | lower | replace "_" "-" }}-name
{{- end }}

{{/* The names of all nodes, separated by commas. */}}
{{- define "lockstep.nodes" -}}
{{- range $i := until (int .Values.replicas) }}{{ if $i }},{{ end }}{{ include "lockstep.baseName" $ }}-{{ $i }}{{ end }}
{{- if .Values.witness.enabled }},{{ include "lockstep.baseName" . }}-witness-0{{ end }}
{{- end }}

{{/* A node's address is POD.STATEFULSET-peers. */}}
{{- define "lockstep.peers" -}}
{{- range $i, $node := include "lockstep.nodes" . | splitList "," }}
  {{- if $i }},{{ end }}{{ $node }}={{ $node }}.{{ regexReplaceAll "[0-9]+$" $node "peers" }}:7100
{{- end }}
{{- end }}

{{- define "lockstep.cluster" -}}
{{ coalesce .Values.cluster (include "lockstep.installed" . | fromJson).cluster (include "lockstep.baseName" .) }}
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
{{- $label := print "lockstep-" (include "lockstep.baseName" .) }}
{{- $suffix := ternary "-restore" "" .Values.restore.enabled }}
{{- if .Values.witness.enabled -}}
matchExpressions:
  - key: app.kubernetes.io/name
    operator: In
    values: [{{ $label }}{{ $suffix }}, {{ $label }}-witness{{ $suffix }}]
{{- else -}}
matchLabels:
  app.kubernetes.io/name: {{ $label }}{{ $suffix }}
{{- end }}
{{- end }}

{{- define "lockstep.statefulSets" -}}
{{ $name := include "lockstep.baseName" . }}{{ $name }}{{ if .Values.witness.enabled }} {{ $name }}-witness{{ end }}
{{- end }}

{{- define "lockstep.image" -}}
{{- with .Values.image }}{{ .repository }}:{{ .tag }}{{ with .digest }}@{{ . }}{{ end }}{{ end }}
{{- end }}

{{- define "lockstep.clientPort" -}}
{{ eq .Values.application "kv" | ternary "redis" "client" }}
{{- end }}

{{/* The configuration keys that config and env set, as written and separated by commas. */}}
{{- define "lockstep.ownKeys" -}}
{{- $keys := keys (default dict .Values.config) }}
{{- range .Values.env }}{{ if hasPrefix "LOCKSTEP_" (upper .name) }}{{ $keys = append $keys .name }}{{ end }}{{ end }}
{{- join "," $keys }}
{{- end }}

{{/* With --reuse-values, a newer value may lack its defaults. */}}
{{- define "lockstep.maxWaitSeconds" -}}
{{ (.Values.rollingUpdate).maxWaitSeconds | default 900 | int }}
{{- end }}

{{/* Empty without shards. */}}
{{- define "lockstep.shardsPort" -}}
{{ with .Values.shards }}{{ if .enabled }}{{ default 7200 .port }}{{ end }}{{ end }}
{{- end }}
