{{/* The spec of a node's pod. Takes the context that statefulsets.yaml builds. */}}
{{- define "lockstep.pod" -}}
{{- $v := .Values -}}
{{- $grace := add $v.terminationGracePeriodSeconds (include "lockstep.maxWaitSeconds" .) -}}
terminationGracePeriodSeconds: {{ ternary 10 $grace $v.restore.enabled }}
automountServiceAccountToken: {{ not (empty .own.serviceAccountName) }}
enableServiceLinks: false
securityContext: {{- toYaml $v.podSecurityContext | nindent 2 }}
{{- with $v.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .own.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- include "lockstep.placement" . }}
containers:
  - name: kv
    image: {{ .image }}
    {{- with $v.image.pullPolicy }}
    imagePullPolicy: {{ . }}
    {{- end }}
    {{- if $v.restore.enabled }}
    {{- include "lockstep.idle" . | nindent 4 }}
    {{- else }}
    {{- include "lockstep.server" . | nindent 4 }}
    {{- end }}
    resources: {{- toYaml .own.resources | nindent 6 }}
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities:
        drop: [ALL]
    volumeMounts:
      - {name: data, mountPath: /data}
      {{- if .claims.backups }}
      - {name: backups, mountPath: /backups}
      {{- end }}
      {{- range $name, $secret := .secrets }}{{ if $secret }}
      - {name: {{ $name }}, mountPath: /etc/lockstep{{ if ne $name "token" }}-{{ $name }}{{ end }}, readOnly: true}
      {{- end }}{{ end }}
      - {name: tmp, mountPath: /tmp} # Netty unpacks its native library here
      {{- with .own.volumeMounts }}{{ toYaml . | nindent 6 }}{{ end }}
volumes:
  {{- range $name, $secret := .secrets }}{{ if $secret }}
  - name: {{ $name }}
    {{- if and (eq $secret (include "lockstep.generatedCertificates" $)) (not (and (eq $name "tls") $v.tls.perNode)) }}
    secret:
      secretName: {{ quote $secret }}
      defaultMode: 0440
      items: [{key: ca.crt, path: ca.crt}, {key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
    {{- else }}
    secret: {secretName: {{ quote $secret }}, defaultMode: 0440}
    {{- end }}
  {{- end }}{{ end }}
  - name: tmp
    emptyDir: {}
  {{- with .own.volumes }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}

{{/*
Empty founders would bootstrap an empty cluster, which takes all of them. Without data, the first founder therefore
marks its directory as an unfinished restore, beside which no host starts. Other nodes may start empty.
*/}}
{{- define "lockstep.idle" -}}
env:
  - name: POD
    valueFrom:
      fieldRef: {fieldPath: metadata.name}
  - name: FOUNDER
    value: {{ without (include "lockstep.founders" . | splitList ",") (print (include "lockstep.baseName" .) "-witness-0") | first }}
command:
  - sh
  - -c
  - |
    mark() {
      [ "$POD" != "$FOUNDER" ] || [ -e /data/raft/identity ] || install -d -m 750 /data/raft /data/raft/lockstep.unfinished
    }
    trap 'mark; exit' TERM
    mark
    sleep infinity &
    wait
{{- end }}

{{- define "lockstep.server" -}}
{{- $admin := empty .secrets.https | ternary "port: admin" "port: admin, scheme: HTTPS" -}}
env: {{- include "lockstep.environment" . | nindent 2 }}
{{- range $field, $value := pick .own "command" "args" "envFrom" }}{{ if $value }}
{{ $field }}: {{- toYaml $value | nindent 2 }}
{{- end }}{{ end }}
ports:
  {{- if not .witness }}
  - {name: {{ include "lockstep.clientPort" . }}, containerPort: {{ .Values.service.port }}}
  {{- end }}
  - {name: raft, containerPort: 7100}
  {{- with include "lockstep.shardsPort" . }}
  - {name: shards, containerPort: {{ . }}}
  {{- end }}
  - {name: admin, containerPort: {{ .Values.admin.port }}}
lifecycle:
  preStop: # the node serves and votes until the quorum can spare it
    httpGet: {path: "/pre-stop?timeoutSeconds={{ include "lockstep.maxWaitSeconds" . }}", {{ $admin }}}
startupProbe: # the port opens after log recovery; allow ten minutes
  httpGet: {path: /live, {{ $admin }}}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 300
livenessProbe:
  httpGet: {path: /live, {{ $admin }}}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
  terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }} # limits the hook, which also runs before this restart
readinessProbe: # an election does not take the pods out of service
  httpGet: {path: /ready, {{ $admin }}}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 4
{{- end }}

{{/* Applies to a restore too, since a new volume may be bound to the machine of its first pod. */}}
{{- define "lockstep.placement" }}
{{- $v := .Values }}
{{- range $field := list "nodeSelector" "tolerations" }}{{ with get $.own $field | default (get $v $field) }}
{{ $field }}: {{- toYaml . | nindent 2 }}
{{- end }}{{ end }}
{{- with $v.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- if ne $v.antiAffinity "none" }}
affinity:
  podAntiAffinity: # two voters on one machine would fail together
    {{- if eq $v.antiAffinity "required" }}
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector: {{- include "lockstep.selector" . | nindent 10 }}
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector: {{- include "lockstep.selector" . | nindent 12 }}
    {{- end }}
{{- end }}
{{- if ne $v.zoneSpread "none" }}
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    {{- if eq $v.zoneSpread "required" }}
    whenUnsatisfiable: DoNotSchedule
    {{- /* With fewer zones, one holds a majority. The witness may have the third to itself. */}}
    minDomains: {{ empty $v.witness.nodeSelector | ternary 3 2 }}
    {{- else }}
    whenUnsatisfiable: ScheduleAnyway
    {{- end }}
    labelSelector: {{- include "lockstep.selector" . | nindent 6 }}
{{- end }}
{{- end }}
