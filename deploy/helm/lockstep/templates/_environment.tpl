{{/* A node's variables. Takes the context that statefulsets.yaml builds. */}}
{{- define "lockstep.environment" -}}
{{- $v := .Values -}}
{{- $kv := or .witness (eq $v.application "kv") -}}
{{- $file := ternary "$(LOCKSTEP_NODE)" "tls" $v.tls.perNode -}}
- name: LOCKSTEP_NODE
  valueFrom:
    fieldRef: {fieldPath: metadata.name}
- name: LOCKSTEP_CLUSTER
  value: {{ include "lockstep.cluster" . | quote }}
- name: LOCKSTEP_PEERS # one entry for each node
  value: {{ include "lockstep.peers" . }}
{{- if $v.witness.enabled }}
- name: LOCKSTEP_WITNESSES
  value: {{ include "lockstep.baseName" . }}-witness-0
{{- end }}
{{- if and $v.join (not .witness) (not (regexMatch "(?i)(^|,)(lockstep[._-])?join(,|$)" (include "lockstep.ownKeys" .))) }}
- name: LOCKSTEP_JOIN # applies to the nodes that are not founders
  value: "true"
{{- end }}
{{- if $kv }}
- name: LOCKSTEP_FOUNDERS # stays the same when the cluster grows
  {{- /* The idle pods may never have run. A server that has peers and is no founder never bootstraps. */}}
  {{- if and (include "lockstep.nameUnconfirmed" .) (gt (int $v.replicas) 1) }}
  value: none-after-a-restore
  {{- else }}
  value: {{ include "lockstep.founders" . }}
  {{- end }}
- name: LOCKSTEP_DATA
  value: /data/raft
- name: LOCKSTEP_REDIS_PORT
  value: "{{ $v.service.port }}"
- name: LOCKSTEP_HTTP_PORT
  value: "{{ $v.admin.port }}"
{{- else }}
{{- if $v.join }}
- name: LOCKSTEP_FOUNDERS # stays the same when the cluster grows
  value: {{ include "lockstep.founders" . }}
{{- end }}
- name: RAFT_FOUNDERS # for the service's own code
  value: {{ include "lockstep.founders" . }}
- name: LOCKSTEP_STORAGE_DIRECTORY
  value: /data/raft
- name: LOCKSTEP_ADMIN_LISTEN
  value: 0.0.0.0:{{ $v.admin.port }}
{{- end }}
{{- if and (ne $v.zoneSpread "none") (not (regexMatch "(?i)(^|,)(lockstep[._-])?zone(,|$)" (include "lockstep.ownKeys" .))) }}
- name: LOCKSTEP_ZONE # empty unless Kubernetes copies this label from the pod's machine
  valueFrom:
    fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
{{- end }}
{{- if .claims.backups }}
- name: LOCKSTEP_BACKUP_DIRECTORY
  value: /backups
- name: LOCKSTEP_BACKUP_INTERVAL
  value: {{ $v.backups.interval }}
- name: LOCKSTEP_BACKUP_KEEP
  value: "{{ int $v.backups.keep }}"
{{- end }}
- name: LOCKSTEP_TRANSPORT_BIND_ADDRESS # the pod's own name may not resolve yet
  value: 0.0.0.0:7100
{{- if .secrets.tls }}
- name: LOCKSTEP_TLS_CERTIFICATE
  value: /etc/lockstep-tls/{{ $file }}.crt
- name: LOCKSTEP_TLS_KEY
  value: /etc/lockstep-tls/{{ $file }}.key
- name: LOCKSTEP_TLS_TRUSTED
  value: /etc/lockstep-tls/ca.crt
{{- end }}
{{- with $v.tls.migration }}
- name: LOCKSTEP_TLS_MIGRATION
  value: {{ . }}
{{- end }}
{{- if or $v.tls.migration (not .secrets.tls) }}
- name: LOCKSTEP_{{ if ne $v.application "kv" }}TRANSPORT_{{ end }}PLAINTEXT # relies on the NetworkPolicy
  value: "true"
{{- end }}
{{- with include "lockstep.shardsPort" . }}
- name: LOCKSTEP_CLIENT_SERVER_LISTEN
  value: 0.0.0.0:{{ . }}
- name: LOCKSTEP_CLIENT_SERVER_ADVERTISE
  value: $(LOCKSTEP_NODE).{{ $.name }}-peers:{{ . }}
{{- /* During a migration, a port that has had TLS stays closed unless config allows plaintext. */}}
{{- if not (or (and $.secrets.tls (not $v.tls.migration)) (include "lockstep.ownShardsTls" $)) }}
- name: LOCKSTEP_CLIENT_SERVER_PLAINTEXT # relies on the NetworkPolicy
  value: "true"
- name: LOCKSTEP_CLIENT_PLAINTEXT
  value: "true"
{{- end }}
{{- end }}
{{- if include "lockstep.protectsShards" . }}
- name: LOCKSTEP_CLIENT_SERVER_TLS_CERTIFICATE
  value: /etc/lockstep-tls/{{ $file }}.crt
- name: LOCKSTEP_CLIENT_SERVER_TLS_KEY
  value: /etc/lockstep-tls/{{ $file }}.key
- name: LOCKSTEP_CLIENT_SERVER_TLS_TRUSTED
  value: /etc/lockstep-tls/ca.crt
- name: LOCKSTEP_CLIENT_SERVER_CLIENT_CERTIFICATES # a certificate of this CA would make a client a node
  value: "false"
- name: LOCKSTEP_CLIENT_TLS_TRUSTED
  value: /etc/lockstep-tls/ca.crt
{{- if not (regexMatch "(?i)client.?server.?token" (include "lockstep.ownKeys" .)) }}
{{- $secret := include "lockstep.passwordSecret" . | quote }}
{{- /* In a migration, nodes send the token once they dial with TLS, which is one step before they require it. */}}
{{- if ne (toString $v.tls.migration) "dial-plaintext" }}
- name: LOCKSTEP_CLIENT_TOKEN
  valueFrom:
    secretKeyRef: {name: {{ $secret }}, key: password}
{{- end }}
{{- if not $v.tls.migration }}
- name: LOCKSTEP_CLIENT_SERVER_TOKEN
  valueFrom:
    secretKeyRef: {name: {{ $secret }}, key: password}
- name: LOCKSTEP_CLIENT_SERVER_PREVIOUS_TOKEN
  valueFrom:
    secretKeyRef: {name: {{ $secret }}, key: password.also-accepted, optional: true}
{{- end }}
{{- end }}
{{- end }}
{{- if .secrets.password }}
- name: LOCKSTEP_REQUIREPASS_FILE
  value: /etc/lockstep-password/password
{{- end }}
{{- if .secrets.redis }}
- name: LOCKSTEP_REDIS_TLS_CERTIFICATE
  value: /etc/lockstep-redis/tls.crt
- name: LOCKSTEP_REDIS_TLS_KEY
  value: /etc/lockstep-redis/tls.key
{{- end }}
{{- if and $kv (not .witness) (not (and .secrets.password .secrets.redis)) }}
- name: LOCKSTEP_REDIS_UNPROTECTED # relies on the NetworkPolicy
  value: "true"
{{- end }}
- name: LOCKSTEP_ADMIN_ADVERTISE
  value: http{{ if .secrets.https }}s{{ end }}://$(LOCKSTEP_NODE).{{ .name }}-peers:{{ $v.admin.port }}
- name: LOCKSTEP_ADMIN_TOKEN_FILE
  value: /etc/lockstep/token
{{- if .secrets.https }}
- name: LOCKSTEP_ADMIN_TLS_CERTIFICATE
  value: /etc/lockstep-https/tls.crt
- name: LOCKSTEP_ADMIN_TLS_KEY
  value: /etc/lockstep-https/tls.key
- name: LOCKSTEP_ADMIN_TLS_TRUSTED
  value: /etc/lockstep-https/ca.crt
- name: LOCKSTEPCTL_CACERT
  value: /etc/lockstep-https/ca.crt
{{- else if $kv }}
{{- /* A custom service sets this key in config. */}}
- name: LOCKSTEP_ADMIN_PLAINTEXT # relies on the NetworkPolicy
  value: "true"
{{- end }}
- name: LOCKSTEPCTL_ENDPOINTS # for the lockstep command in the pod
  value: {{ empty .secrets.https | ternary "localhost" "$(LOCKSTEP_NODE)" }}:{{ $v.admin.port }}
- name: LOCKSTEPCTL_TOKEN_FILE
  value: /etc/lockstep/token
- name: JAVA_TOOL_OPTIONS
  value: {{ quote $v.javaOptions }}
{{- range $key, $value := $v.config }}
{{- $name := regexReplaceAll "[.-]" $key "_" | upper | trimPrefix "LOCKSTEP_" }}
{{- /* A node does not start with keys for a volume or a server that it lacks. */}}
{{- $noBackups := and (hasPrefix "BACKUP" $name) (not $.claims.backups) }}
{{- $derived := and (regexMatch "^ADMIN_?PLAINTEXT$" $name) (or $kv $.secrets.https) }}
{{- if not (or $noBackups $derived (and $.witness (regexMatch "^(CLIENT|STORAGE_SNAPSHOT_?DIRECTORY)" $name))) }}
- name: LOCKSTEP_{{ $name }}
  value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
{{- end }}
{{- end }}
{{- with .own.env }}
{{ toYaml . }}
{{- end }}
{{- end }}
