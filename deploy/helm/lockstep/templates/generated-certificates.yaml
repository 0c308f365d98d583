{{- if include "lockstep.portsWithGeneratedCertificate" . }}
{{- $name := include "lockstep.generatedCertificates" . }}
{{- $names := include "lockstep.certificateNames" . }}
{{- $data := pick (lookup "v1" "Secret" .Release.Namespace $name | dig "data" dict) "ca.crt" "ca.key" "tls.crt" "tls.key" "names" }}
{{- if not (hasKey $data "ca.key") }}
  {{- $ca := genCAWithKey (print "Lockstep CA of " (include "lockstep.baseName" .)) 3650 (genPrivateKey "ecdsa") }}
  {{- $data = dict "ca.crt" (b64enc $ca.Cert) "ca.key" (b64enc $ca.Key) }}
{{- end }}
{{- if ne (get $data "names") (b64enc $names) }}
  {{- $key := genPrivateKey "ecdsa" }}
  {{- $ca := buildCustomCert (get $data "ca.crt") (get $data "ca.key") }}
  {{- $issued := genSignedCertWithKey (include "lockstep.baseName" .) nil (splitList "," $names | compact) 3650 $ca $key }}
  {{- $data = merge (dict "tls.crt" (b64enc $issued.Cert) "tls.key" (b64enc $key) "names" (b64enc $names)) $data }}
{{- end }}
# An upgrade keeps the CA, and issues another certificate when the nodes change. No pod mounts the CA's key.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  annotations: {helm.sh/resource-policy: keep}
data: {{- toYaml $data | nindent 2 }}
{{- end }}
