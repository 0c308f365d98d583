{{/* Refuses the changes that would break the installed cluster. */}}
{{- define "lockstep.checkUpgrade" }}
{{- $v := .Values }}
{{- $nodes := include "lockstep.nodes" . | splitList "," }}
{{- $installed := include "lockstep.installed" . | fromJson }}
{{- $env := include "lockstep.installedEnv" . | fromJson }}
{{- if not $v.restore.enabled }}
  {{- if and $installed.cluster (not $installed.restoring) (ne $installed.cluster (include "lockstep.cluster" .)) }}
    {{- fail (printf (cat "The volumes belong to the cluster %s, and only a restore renames it. If you have deleted"
          "them, delete the ConfigMap %s-identity too.") $installed.cluster .Release.Name) }}
  {{- end }}
  {{- with $env.LOCKSTEP_PEERS }}
    {{- range regexReplaceAll "=[^,]*| " . "" | splitList "," }}
      {{- if not (or (has . $nodes) (has . (default list $v.removedMembers))) }}
        {{- fail (printf (cat "This upgrade stops %s, which the quorum may need. Run `lockstep members remove %s"
              "--all-groups` first, and then list it in removedMembers.") . .) }}
      {{- end }}
    {{- end }}
    {{- if ne (empty $env.LOCKSTEP_TLS_CERTIFICATE) (empty (include "lockstep.tlsSecret" $)) }}
      {{- fail (cat "Nodes with and without TLS refuse each other." (include "lockstep.stopFirst" $)) }}
    {{- end }}
  {{- end }}
  {{- if and $installed.nodes (not $installed.restoring) }}
    {{- range splitList "," $installed.nodes }}
      {{- if not (or (has . $nodes) (has . (default list $v.removedMembers))) }}
        {{- fail (printf (cat "The volumes belong to the nodes %s, but these values omit %s. Set replicas and"
              "witness.enabled as before. If you have deleted the volumes, delete the ConfigMap %s-identity too.")
              $installed.nodes . $.Release.Name) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- $directory := coalesce $env.LOCKSTEP_DATA $env.LOCKSTEP_STORAGE_DIRECTORY "/data/raft" | clean }}
  {{- if ne $directory "/data/raft" }}
    {{- fail (printf (cat "The nodes keep their data in %s, and would start empty in the chart's /data/raft."
          "Take a backup, and restore it with the chart.") $directory) }}
  {{- end }}
{{- end }}
{{- /* Helm forgets the earlier values at a new installation, and at an upgrade with --set alone. */}}
{{- $allowed := concat (include "lockstep.security" . | splitList ",") (default list $v.removedSecurity) }}
{{- range default "" $installed.security | splitList "," | compact }}
  {{- if not (has . $allowed) }}
    {{- fail (printf (cat "These values turn off %s, which protects the installed cluster. Set it as before, or upgrade"
          "with --reset-then-reuse-values. To turn it off, list it in removedSecurity.") .) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Explains what the API server would refuse halfway through an upgrade. Takes the context of a StatefulSet. */}}
{{- define "lockstep.checkImmutable" }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .name }}
  {{- if ne (get .spec.selector.matchLabels "app.kubernetes.io/name") $.label }}
    {{- fail (cat "restore.enabled cannot change while pods run." (include "lockstep.stopFirst" $)) }}
  {{- end }}
  {{- $old := dict }}
  {{- range .spec.volumeClaimTemplates }}
    {{- $_ := set $old .metadata.name (cat .spec.resources.requests.storage .spec.storageClassName | trim) }}
  {{- end }}
  {{- $new := dict }}
  {{- range $name, $claim := $.claims }}
    {{- /* The API server stores 1024Gi as 1Ti. */}}
    {{- $gibibytes := trimSuffix "Gi" .size | atoi }}
    {{- $size := .size }}
    {{- if and $gibibytes (not (mod $gibibytes 1024)) }}{{ $size = printf "%dTi" (div $gibibytes 1024) }}{{ end }}
    {{- $_ := set $new $name (cat $size .storageClass | trim) }}
  {{- end }}
  {{- if not (deepEqual $old $new) }}
    {{- fail (printf (cat "A StatefulSet's volume claims cannot change from %s to %s. Run `kubectl -n %s delete"
          "statefulset %s --cascade=orphan`, which keeps the pods and their existing claims, then upgrade and roll out.")
          (toJson $old) (toJson $new) $.Release.Namespace $.name) }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "lockstep.stopFirst" -}}
{{ printf "Stop all pods first, which keeps their volumes: kubectl -n %s delete statefulset %s --cascade=foreground"
     .Release.Namespace (include "lockstep.statefulSets" .) }}
{{- end }}
