{{/* Refuses to guess the security of a cluster that may exist already, and to replace its CA. */}}
{{- define "lockstep.checkSecurity" }}
{{- $installed := include "lockstep.installed" . | fromJson }}
{{- $env := include "lockstep.installedEnv" . | fromJson }}
{{- $certificates := include "lockstep.generatedCertificates" . }}
{{- $ports := include "lockstep.portsWithGeneratedCertificate" . | splitList "," | compact }}
{{- /* Even a list without items has fields, if Helm can see Kubernetes. */}}
{{- $blind := empty (lookup "apps/v1" "StatefulSet" .Release.Namespace "") }}

{{- $isFull := has "full" (default "" $installed.security | splitList ",") }}
{{- if and (not .Values.security) (or $blind (and $installed.cluster (not $isFull))) }}
  {{- fail (cat (ternary "`helm template` and Argo CD cannot see whether this cluster exists, so you must choose its security."
          "This cluster was installed without full security, so you must choose." $blind)
        "Set security=partial to leave its ports as they are, with only the TLS and password that other values name."
        "Or set security=full for TLS and authentication on every port. A running cluster and its clients move to"
        "that in steps; see \"Move to full security\" in deploy/README.md.") }}
{{- end }}

{{- if and $blind $ports }}
  {{- fail (cat "`helm template` and Argo CD would generate another CA each time. Set tls.certManager.issuerRef, or name"
        "your own Secrets in tls.existingSecret, admin.tlsSecret and, for the KV server, service.tlsSecret.") }}
{{- else if and $blind (include "lockstep.protectsShards" .) (not .Values.password.existingSecret) }}
  {{- fail "`helm template` and Argo CD would generate another token for the shards each time. Set password.existingSecret." }}
{{- end }}

{{- range $ports }}
  {{- $data := lookup "v1" "Secret" $.Release.Namespace $certificates | dig "data" dict }}
  {{- if and (not (hasKey $data "ca.key")) (or $data (get $env (printf "LOCKSTEP_%s_CERTIFICATE" .))) }}
    {{- fail (printf (cat "The Secret %s lacks the key of the CA in use, and nodes and clients would not trust a new CA."
          "Bring that Secret back, or name your own in tls.existingSecret, admin.tlsSecret and service.tlsSecret."
          "To replace the CA, delete %s, and give clients the new one. %s")
          $certificates $certificates (include "lockstep.stopFirst" $)) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* An admin port without TLS does not trust the CA, so its hook cannot see that an upgraded pod is healthy. */}}
{{- define "lockstep.checkAdminTlsStep" }}
{{- range include "lockstep.nodes" . | splitList "," }}
  {{- with lookup "v1" "Pod" $.Release.Namespace . }}{{ if not .metadata.deletionTimestamp }}
    {{- $hook := dig "lifecycle" "preStop" "httpGet" dict (first .spec.containers) }}
    {{- if and (eq (toString $hook.scheme) "HTTP") (not (hasSuffix "=10" $hook.path)) }}
      {{- fail (printf (cat "This upgrade turns on TLS for the admin port. %s could then not ask the new pods, and would"
            "wait in vain before it stops. First roll out rollingUpdate.maxWaitSeconds=10, and raise it again with this"
            "upgrade. Or: %s") .metadata.name (include "lockstep.stopFirst" $)) }}
    {{- end }}
  {{- end }}{{ end }}
{{- end }}
{{- end }}
