{{- $v := .Values }}
{{- include "lockstep.checkValues" . }}
{{- include "lockstep.checkSecurity" . }}
{{- include "lockstep.checkUpgrade" . }}
{{- range $name := include "lockstep.statefulSets" . | splitList " " }}
{{- $witness := ne $name (include "lockstep.baseName" $) }}
{{- /* The values that the witness does not share with the full nodes come from $own. */}}
{{- $own := ternary $v.witness (merge dict $v) $witness }}
{{- $image := ternary $v.witness.image "" $witness | default (include "lockstep.image" $) }}
{{- $claims := dict "data" $own.storage }}
{{- $secrets := dict "token" ($v.admin.existingSecret | default (print (include "lockstep.baseName" $) "-admin")) }}
{{- $_ := set $secrets "tls" (include "lockstep.tlsSecret" $) }}
{{- $_ = set $secrets "https" (include "lockstep.adminTlsSecret" $) }}
{{- if not $witness }}
  {{- if $v.backups.enabled }}{{ $_ = set $claims "backups" $v.backups }}{{ end }}
  {{- if eq $v.application "kv" }}{{ $_ = set $secrets "password" (include "lockstep.passwordSecret" $) }}{{ end }}
  {{- $_ = set $secrets "redis" (include "lockstep.redisTlsSecret" $) }}
{{- end }}
{{- $label := print "lockstep-" $name }}
{{- if $v.restore.enabled }}
  {{- /* No service selects this label. Selectors are immutable, so servers and idle pods are never mixed. */}}
  {{- $label = print $label "-restore" }}
  {{- $secrets = dict }}
{{- end }}
{{- $set := dict "Values" $v "Release" $.Release "name" $name "label" $label "witness" $witness "own" $own
      "image" $image "claims" $claims "secrets" $secrets }}
{{- include "lockstep.checkImmutable" $set }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
spec:
  replicas: {{ ternary 1 $v.replicas $witness }}
  serviceName: {{ $name }}-peers
  podManagementPolicy: Parallel # bootstrap needs all pods, and readiness needs a quorum
  {{- if not $v.restore.enabled }}
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {partition: 0} # without it, a deleted pod can return with the old template
  minReadySeconds: {{ $v.minReadySeconds }}
  {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ $label }}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: {{ $label }}
        {{- with $v.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with $v.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec: {{- include "lockstep.pod" $set | nindent 6 }}
  volumeClaimTemplates:
    {{- range $claim := list "data" "backups" }}{{ with get $claims $claim }}
    - metadata:
        name: {{ $claim }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .size }}}
    {{- end }}{{ end }}
{{- end }}
