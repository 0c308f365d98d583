{{/* These templates read the installed cluster. They find nothing under `helm template`. */}}

{{/* The variables of the StatefulSet, or else of its orphaned pod, as JSON. A password or token from a Secret is true. */}}
{{- define "lockstep.installedEnv" -}}
{{- $name := include "lockstep.baseName" . }}
{{- $variables := list }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $variables = (first .spec.template.spec.containers).env }}
{{- else }}
  {{- with lookup "v1" "Pod" .Release.Namespace (print $name "-0") }}{{ if not .metadata.ownerReferences }}
    {{- $variables = (first .spec.containers).env }}
  {{- end }}{{ end }}
{{- end }}
{{- $env := dict }}
{{- range $variables }}
  {{- $_ := set $env .name .value }}
  {{- if and .valueFrom (has .name (list "LOCKSTEP_REQUIREPASS" "LOCKSTEP_ADMIN_TOKEN")) }}
    {{- $_ = set $env .name true }}
  {{- end }}
{{- end }}
{{- toJson $env }}
{{- end }}

{{/* The cluster's name and founders, as JSON. The plain manifest has them only in its StatefulSet. */}}
{{- define "lockstep.installed" -}}
{{- with lookup "v1" "ConfigMap" .Release.Namespace (print (include "lockstep.baseName" .) "-identity") }}
  {{- toJson .data }}
{{- else }}
  {{- $env := include "lockstep.installedEnv" . | fromJson }}
  {{- dict "cluster" $env.LOCKSTEP_CLUSTER "founders" $env.LOCKSTEP_FOUNDERS | toJson }}
{{- end }}
{{- end }}

{{/* The protection that an adopted manifest has in variables of its own, named as in removedSecurity. */}}
{{- define "lockstep.adoptedSecurity" -}}
{{- $env := include "lockstep.installedEnv" . | fromJson }}
{{- $file := default "" $env.LOCKSTEP_REQUIREPASS_FILE | trimPrefix "/etc/lockstep-password/password" }}
{{- $certificate := default "" $env.LOCKSTEP_REDIS_TLS_CERTIFICATE | trimPrefix "/etc/lockstep-redis/tls.crt" }}
{{- list (and (or $env.LOCKSTEP_REQUIREPASS $file) "password") (and $certificate "service.tlsSecret") | compact | join "," }}
{{- end }}

{{/* "true" from the start of a restore until an upgrade finds a ready pod, which shows that the name is right. */}}
{{- define "lockstep.nameUnconfirmed" -}}
{{- $installed := include "lockstep.installed" . | fromJson }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "lockstep.baseName" .) }}
{{- if or .Values.restore.enabled $installed.restoring
      (and $installed.nameUnconfirmed (not (dig "status" "readyReplicas" 0 $set))) }}true{{ end }}
{{- end }}
