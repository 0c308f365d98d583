{{/* Refuses the changes that would break the installed cluster. */}}
{{- define "lockstep.checkUpgrade" }}
{{- $v := .Values }}
{{- $nodes := include "lockstep.nodes" . | splitList "," }}
{{- $installed := include "lockstep.installed" . | fromJson }}
{{- $env := include "lockstep.installedEnv" . | fromJson }}
{{- $name := include "lockstep.baseName" . }}
{{- if .Release.IsUpgrade }}{{ include "lockstep.checkBaseName" . }}{{ end }}
{{- if not $v.restore.enabled }}
  {{- if and $installed.cluster (not $installed.restoring) (ne $installed.cluster (include "lockstep.cluster" .)) }}
    {{- if not (include "lockstep.nameUnconfirmed" .) }}
      {{- fail (printf (cat "The volumes belong to the cluster %s, and only a restore renames it. If you have deleted"
            "them, delete the ConfigMap %s-identity too. If you have restored them already, turn restore.enabled on"
            "and then off with the new name.") $installed.cluster $name) }}
    {{- else if $env }}
      {{- fail (cat "The name of a restored cluster cannot change while pods run." (include "lockstep.stopFirst" .)) }}
    {{- end }}
  {{- end }}
  {{- with $env.LOCKSTEP_PEERS }}
    {{- range regexReplaceAll "=[^,]*| " . "" | splitList "," }}
      {{- if not (or (has . $nodes) (has . (default list $v.removedMembers))) }}
        {{- fail (printf (cat "This upgrade stops %s, which the quorum may need. Run deploy/kubernetes/retire.sh first,"
              "and then list it in removedMembers. Without shards, `lockstep members remove %s --all-groups` suffices.") . .) }}
      {{- end }}
    {{- end }}
    {{- include "lockstep.checkTlsStep" $ }}
    {{- if include "lockstep.adminTlsSecret" $ }}{{ include "lockstep.checkAdminTlsStep" $ }}{{ end }}
  {{- end }}
  {{- if and $installed.nodes (not $installed.restoring) }}
    {{- range splitList "," $installed.nodes }}
      {{- if not (or (has . $nodes) (has . (default list $v.removedMembers))) }}
        {{- fail (printf (cat "The volumes belong to the nodes %s, but these values omit %s. Set replicas and"
              "witness.enabled as before. If you have deleted the volumes, delete the ConfigMap %s-identity too.")
              $installed.nodes . $name) }}
      {{- else if and (not (has . $nodes)) (or $installed.shards (include "lockstep.shardsPort" $)) }}
        {{- include "lockstep.checkRetired" (dict "node" . "name" $name "namespace" $.Release.Namespace) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- /* Helm keeps the variables of an adopted manifest, and a node refuses to start with two sources of one secret. */}}
  {{- $password := and $env.LOCKSTEP_REQUIREPASS (include "lockstep.passwordSecret" .) "LOCKSTEP_REQUIREPASS" }}
  {{- with or $password (and $env.LOCKSTEP_ADMIN_TOKEN "LOCKSTEP_ADMIN_TOKEN") }}
    {{- if lookup "apps/v1" "StatefulSet" $.Release.Namespace $name }}
      {{- fail (printf (cat "The StatefulSet sets %s, so no new pod would start with the chart's password or token too."
            "Run `kubectl -n %s delete statefulset %s --cascade=orphan`, which keeps the pods, then repeat this"
            "command and roll out.") . $.Release.Namespace $name) }}
    {{- end }}
  {{- end }}
  {{- include "lockstep.checkOldChart" . }}
  {{- $directory := coalesce $env.LOCKSTEP_DATA $env.LOCKSTEP_STORAGE_DIRECTORY "/data/raft" | clean }}
  {{- if ne $directory "/data/raft" }}
    {{- fail (printf (cat "The nodes keep their data in %s, and would start empty in the chart's /data/raft."
          "Take a backup, and restore it with the chart.") $directory) }}
  {{- end }}
{{- end }}
{{- /* Helm forgets the earlier values at a new installation, and at an upgrade with --set alone. */}}
{{- $allowed := concat (include "lockstep.security" . | splitList ",") (default list $v.removedSecurity) }}
{{- range print (default "" $installed.security) "," (include "lockstep.adoptedSecurity" .) | splitList "," | compact }}
  {{- if not (has . $allowed) }}
    {{- fail (printf (cat "These values turn off or replace %s, which protects the installed cluster. Set it as before, or"
          "upgrade with --reset-then-reuse-values. If you intend that, list %s in removedSecurity.")
          (replace "full" "security=full" .) .) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Charts before 0.11 used the strategy OnDelete, and new pods would refuse theirs. */}}
{{- define "lockstep.checkOldChart" }}
{{- $name := include "lockstep.baseName" . }}
{{- if eq (lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "updateStrategy" "type" "") "OnDelete" }}
  {{- fail (printf (cat "The StatefulSet has the strategy OnDelete, as in charts before 0.11, whose pods cannot run beside"
        "this release. Upgrade to the chart and image of 0.11 first. Or stop all pods, which keeps their volumes, with"
        "`kubectl -n %s delete statefulset %s --cascade=foreground --ignore-not-found`, and repeat this command.")
        .Release.Namespace (include "lockstep.statefulSets" .)) }}
{{- end }}
{{- end }}

{{/* Nodes work together only if they are at most one step of the migration apart. Pods may lag behind the template. */}}
{{- define "lockstep.checkTlsStep" }}
{{- $steps := dict "none" 0 "dial-plaintext" 1 "dial-tls" 2 "tls" 3 }}
{{- $to := .Values.tls.migration | default (include "lockstep.tlsSecret" . | empty | ternary "none" "tls") }}
{{- $environments := list (include "lockstep.installedEnv" . | fromJson) }}
{{- range include "lockstep.nodes" . | splitList "," }}
  {{- with lookup "v1" "Pod" $.Release.Namespace . }}{{ if not .metadata.deletionTimestamp }}
    {{- $env := dict }}
    {{- range .spec.containers }}{{ range .env }}{{ $_ := set $env .name .value }}{{ end }}{{ end }}
    {{- $environments = append $environments $env }}
  {{- end }}{{ end }}
{{- end }}
{{- range $environments }}
  {{- $from := .LOCKSTEP_TLS_MIGRATION | default (empty .LOCKSTEP_TLS_CERTIFICATE | ternary "none" "tls") }}
  {{- if not (has (sub (get $steps $to) (get $steps $from) | int) (list -1 0 1)) }}
    {{- fail (cat "Nodes with and without TLS refuse each other. Upgrade with security=partial and"
          "tls.migration=dial-plaintext, then with dial-tls, and then without the migration and with security=full."
          "Roll out each upgrade to all pods before the next. For all their values, see \"Move to full security\" in deploy/README.md. Or:"
          (include "lockstep.stopFirst" $)) }}
  {{- else if and (eq $from "tls") (eq $to "dial-tls") (not (has "tls" (default list $.Values.removedSecurity))) }}
    {{- fail "tls.migration opens the peer port to plaintext again. Remove it, or list tls in removedSecurity." }}
  {{- end }}
{{- end }}
{{- end }}

{{/* `members remove` leaves shards in place. A retired pod is drained, so one that is ready has returned to service. */}}
{{- define "lockstep.checkRetired" }}
{{- $pod := lookup "v1" "Pod" .namespace .node }}
{{- $retired := dig "metadata" "annotations" "lockstep.dev/retired" "" $pod }}
{{- range dig "status" "conditions" list $pod }}
  {{- if and (eq .type "Ready") (eq .status "True") }}{{ $retired = "" }}{{ end }}
{{- end }}
{{- if and (not $pod) (lookup "v1" "PersistentVolumeClaim" .namespace (print "data-" .node)) }}
  {{- fail (printf (cat "This upgrade omits %s, which has no pod, but whose volume may hold shards. Start it with the"
        "former replicas, and run deploy/kubernetes/retire.sh first.") .node) }}
{{- else if and $pod (not $retired) }}
  {{- fail (printf (cat "This upgrade stops %s, which may hold shards. Keep its volumes, and first run"
        "`deploy/kubernetes/retire.sh --release %s --namespace %s POD...` with all pods that leave.")
        .node .name .namespace) }}
{{- end }}
{{- end }}

{{/* Under another name, Helm would delete the StatefulSet and start an empty cluster on new volumes. */}}
{{- define "lockstep.checkBaseName" }}
{{- $record := lookup "v1" "ConfigMap" .Release.Namespace (include "lockstep.nameRecord" .) }}
{{- $old := dig "data" "name" .Release.Name $record }}
{{- $identity := lookup "v1" "ConfigMap" .Release.Namespace (print $old "-identity") }}
{{- if and $identity (ne $old (include "lockstep.baseName" .)) (eq .Chart.Name (dig "data" "chart" .Chart.Name $identity)) }}
  {{- fail (printf (cat "The nodes and their volumes are named after %s, and would start empty under another name."
        "Set fullnameOverride as before. To start another cluster instead, uninstall the release first.") $old) }}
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
