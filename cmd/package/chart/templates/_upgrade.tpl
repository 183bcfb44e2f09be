{{- /*
"state" compares the values with the installed release, and stores the result in .Values.state. It runs once per
rendering, so that all templates see the same random group secret. lookup finds nothing under helm template.

  groupSecret       the secret of the control port
  previousPassword  a password that stays valid beside the current one, or ""
  previousServers   the size before this upgrade, or 0
*/}}
{{- define "state" }}
{{- if not (hasKey .Values "state") }}
{{- $name := include "name" . }}
{{- $replicated := or (include "group" .) (include "cluster" .) }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $state := dict "groupSecret" "" "previousPassword" "" "previousServers" (dig "spec" "replicas" .Values.previousServers $live | int) }}

{{- if and .Values.password (not .Values.existingSecret) }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace $name | dig "data" dict }}
{{- $previous := .Values.previousPassword | default "" }}
{{- if $replicated }}

{{- $secret := .Values.groupSecret | default (get $stored "group-secret" | b64dec) }}
{{- if and (not $secret) (lookup "apps/v1" "StatefulSet" .Release.Namespace "") }}
{{- $secret = randAlphaNum 64 }}
{{- else if not $secret }}
{{- /* Without access to the cluster, every rendering must give the same secret. */}}
{{- $secret = printf "%s of %s/%s" .Values.password .Release.Namespace .Release.Name | sha256sum }}
{{- end }}
{{- $_ := set $state "groupSecret" $secret }}

{{- /* Pods that have not been replaced yet replicate with the password that they were started with. */}}
{{- $current := get $stored "password" | b64dec }}
{{- $before := get $stored "previous-password" | b64dec }}
{{- $rolling := and $live (lt (dig "status" "updatedReplicas" 0 $live | int) (dig "status" "replicas" 0 $live | int)) }}
{{- if and $live $current (ne $current .Values.password) }}
{{- if and $rolling $before (ne $before .Values.password) }}
{{- fail "password: the last change of the password has not reached all pods yet; wait for the rollout, or change it back" }}
{{- end }}
{{- $previous = $current }}
{{- else if and $rolling $before }}
{{- $previous = $before }}
{{- end }}

{{- end }}
{{- $_ := set $state "previousPassword" $previous }}
{{- end }}

{{- $_ := set .Values "state" $state }}
{{- end }}
{{- end }}
