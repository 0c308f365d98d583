{{/* Refuses the combinations of values that values.schema.json cannot explain. */}}
{{- define "lockstep.checkValues" }}
{{- $v := .Values }}
{{- $nodes := include "lockstep.nodes" . | splitList "," }}
{{- $password := include "lockstep.passwordSecret" . }}
{{- $issuer := $v.tls.certManager.issuerRef }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,37}$" (include "lockstep.baseName" .)) }}
  {{- fail (cat "The release, or fullnameOverride, names services and labels: start it with a lower-case letter,"
        "and use at most 38 characters and no dot.") }}
{{- end }}

{{- if and $v.witness.enabled (lt (int $v.replicas) 2) }}
  {{- fail "witness.enabled needs at least 2 replicas, because a witness stores no data." }}
{{- else if eq (len $nodes) 2 }}
  {{- fail "Two voters stop when either fails. Set replicas=3 or witness.enabled=true." }}
{{- end }}
{{- range $v.founders }}{{ if not (has . $nodes) }}
  {{- fail (printf "founders includes %s, which is not among the nodes %v." . $nodes) }}
{{- end }}{{ end }}
{{- range $v.removedMembers }}{{ if has . $nodes }}
  {{- fail (printf "removedMembers includes %s, which is among the nodes %v. Take it off that list." . $nodes) }}
{{- end }}{{ end }}

{{- if and $issuer (or $v.tls.existingSecret $v.tls.perNode (not $issuer.name)) }}
  {{- fail "tls.certManager.issuerRef needs a name, and excludes tls.existingSecret and tls.perNode." }}
{{- else if and $v.tls.perNode (not $v.tls.existingSecret) }}
  {{- fail "tls.perNode needs tls.existingSecret." }}
{{- else if and $v.tls.migration (include "lockstep.full" .) }}
  {{- fail "tls.migration accepts plaintext, so it needs security=partial. Set security=full when you remove it." }}
{{- end }}
{{- $requiresTls := and (include "lockstep.tlsSecret" .) (not $v.tls.migration) }}
{{- if not (or $requiresTls $v.networkPolicy.enabled $v.networkPolicy.allowOpenPeerPort) }}
  {{- fail (cat "Without TLS and the network policy, any pod can impersonate a node. Enable either, or set"
        "networkPolicy.allowOpenPeerPort=true if something else protects port 7100.") }}
{{- end }}
{{- if and $v.password.generate $v.password.existingSecret }}
  {{- fail "Set either password.generate or password.existingSecret." }}
{{- end }}
{{- if ne $v.service.type "ClusterIP" }}
  {{- if and (eq $v.application "kv") (not $password) }}
    {{- fail "This service.type exposes the data outside Kubernetes. Set password.generate or password.existingSecret." }}
  {{- else if and $v.networkPolicy.enabled (not $v.networkPolicy.clients) }}
    {{- fail "The network policy would block the clients of this service.type. List them in networkPolicy.clients." }}
  {{- end }}
{{- end }}
{{- if ne (list 7100 (int $v.service.port) (int $v.admin.port) | uniq | len) 3 }}
  {{- fail "service.port, admin.port and the Raft port 7100 must differ." }}
{{- end }}

{{- if eq $v.application "custom" }}
  {{- if or (and $password (not (include "lockstep.protectsShards" .))) $v.service.tlsSecret }}
    {{- fail "password and service.tlsSecret do not protect your service's own port. Configure it with env and volumes." }}
  {{- else if and $v.witness.enabled (not $v.witness.image) }}
    {{- fail "Your service cannot run as the witness. Set witness.image to an image of the KV server." }}
  {{- end }}
{{- end }}
{{- with include "lockstep.shardsPort" . }}
  {{- if or (ne $v.application "custom") $v.witness.enabled }}
    {{- fail "shards.enabled needs application=custom, and excludes a witness." }}
  {{- else if has (int .) (list 7100 (int $v.service.port) (int $v.admin.port)) }}
    {{- fail "shards.port must differ from service.port, admin.port and the Raft port 7100." }}
  {{- end }}
{{- end }}
{{- if and $v.alerts.enabled (not $v.podMonitor.enabled) }}
  {{- fail "alerts.enabled needs podMonitor.enabled, whose labels the rules select." }}
{{- end }}
{{- if hasKey (default dict $v.podLabels) "app.kubernetes.io/name" }}
  {{- fail "podLabels cannot set app.kubernetes.io/name, which selects the pods." }}
{{- end }}

{{- /* Configuration keys ignore letter case and separators. */}}
{{- range $v.env }}
  {{- if eq .name "JAVA_TOOL_OPTIONS" }}{{ fail "env cannot set JAVA_TOOL_OPTIONS. Use javaOptions." }}{{ end }}
{{- end }}
{{- $managed := print "^(node|cluster|peers|founders|witnesses|data|storagedirectory|backup(directory|interval|keep)"
      "|(transport)?plaintext|transportbindaddress|(redis)?tls(certificate|key|trusted)|tlsmigration|(redis|http)port"
      "|redisunprotected|requirepass(file)?|admin(listen|advertise|token|tokenfile|tls(certificate|key|trusted))"
      (and (include "lockstep.shardsPort" .) "|clientserver(listen|advertise)") (empty $v.join | ternary "" "|join") ")$" }}
{{- range include "lockstep.ownKeys" . | splitList "," }}
  {{- $key := regexReplaceAll "[._-]" (lower .) "" | trimPrefix "lockstep" }}
  {{- if and (eq $key "join") (eq (get (default dict $v.config) . | toString) "true") }}
    {{- /* Spring Boot services set this before the chart had the value join, and it says the same. */}}
  {{- else if regexMatch $managed $key }}
    {{- fail (printf "config and env cannot set %s, which the chart derives from other values. See its README." .) }}
  {{- else if and (hasPrefix "admintls" $key) (not (include "lockstep.adminTlsSecret" $)) }}
    {{- fail (printf "%s needs security=full or admin.tlsSecret." .) }}
  {{- end }}
{{- end }}
{{- end }}
