{{- $generated := dict }}
{{- if not .Values.admin.existingSecret }}{{ $_ := set $generated "admin" "token" }}{{ end }}
{{- if and (include "lockstep.passwordSecret" .) (not .Values.password.existingSecret) }}
  {{- $_ := set $generated "password" "password" }}
{{- end }}
{{- range $suffix, $key := $generated }}
{{- $name := print (include "lockstep.baseName" $) "-" $suffix }}
{{- $data := lookup "v1" "Secret" $.Release.Namespace $name | dig "data" dict }}
{{- $value := get $data $key | b64dec | default (randAlphaNum 48) }}
{{- $marker := get $data (print $key ".generated") }}
{{- /*
Without an installed cluster in sight, this may be `helm template`, which generates another value at each sync.
The marker tells the nodes to keep accepting the earlier ones.
*/}}
{{- if not (or $data (include "lockstep.installed" $ | fromJson).cluster) }}{{ $marker = sha256sum $value | b64enc }}{{ end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false # existingSecret may take it over
data:
  {{ $key }}: {{ b64enc $value | quote }}
  {{- with $marker }}
  {{ $key }}.generated: {{ quote . }}
  {{- end }}
{{- end }}
