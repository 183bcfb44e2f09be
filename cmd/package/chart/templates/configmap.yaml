{{- $top := . }}
{{- $servers := int .Values.servers }}
{{- $group := include "group" . }}
{{- $cluster := include "cluster" . }}
{{- if and $cluster (ne .Values.engine "redis") }}
{{- fail "shards: nodes of memcached share the keys by themselves" }}
{{- end }}
{{- if and $cluster (or (lt (int .Values.shards) 3) (mod $servers .Values.shards)) }}
{{- fail "shards: a cluster has 3 or more, and servers is a multiple of them" }}
{{- end }}
{{- if and $group (or (lt $servers 3) (not (mod $servers 2))) }}
{{- fail "servers: a group of redis needs 3, 5 or another odd number, so that more than half are left when some fail" }}
{{- end }}
{{- if and (or $group $cluster) (not .Values.password) (not .Values.existingSecret) }}
{{- fail "password: a group and a cluster need one, or existingSecret" }}
{{- end }}
{{- if and (eq .Values.engine "memcached") (or .Values.password .Values.existingSecret) }}
{{- fail "password: only redis takes one here" }}
{{- end }}
{{- if and (or $group $cluster) (not .Values.storage.enabled) }}
{{- fail "storage.enabled: a group and a cluster need storage, since their members keep there what they have agreed on" }}
{{- end }}
{{- range $name := list "engine" "port" "bind" "http-port" "group" "group-join" "group-secret" "replica-announce-ip" "cluster-enabled" "cluster-announce-ip" "cluster-nodes" "dir" }}
{{- if hasKey ($top.Values.settings | default dict) $name }}
{{- fail (printf "settings: %s is set by the chart" $name) }}
{{- end }}
{{- end }}
{{- $nodes := list }}
{{- $members := list }}
{{- range $i := until $servers }}
{{- $host := include "host" (dict "top" $top "number" $i) }}
{{- $nodes = append $nodes (printf "%s||11211" $host) }}
{{- $members = append $members (printf "%s:6379" $host) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "name" . }}
  labels: {{- include "labels" . | nindent 4 }}
data:
  {{- /* One file per pod. During an upgrade, pods with the previous image read it too, and refuse unknown settings. */}}
  {{- range $i := until $servers }}
  {{ include "name" $top }}-{{ $i }}.yaml: |
    engine: {{ $top.Values.engine }}
    port: {{ include "port" $top }}
    bind: "* -::*"
    http-port: {{ $top.Values.httpPort }}
    {{- if $group }}
    group: {{ $top.Release.Name }}
    replica-announce-ip: {{ include "host" (dict "top" $top "number" $i) }}
    {{- if or $i $top.Values.founded }}
    group-join: {{ without $members (index $members $i) | join " " }}
    {{- end }}
    {{- else if $cluster }}
    cluster-enabled: "yes"
    cluster-announce-ip: {{ include "host" (dict "top" $top "number" $i) }}
    {{- else if gt $servers 1 }}
    cluster-nodes: {{ join " " $nodes }}
    {{- if not (hasKey ($top.Values.settings | default dict) "cluster-version") }}
    {{- /* Old and new pods must report the same version of the list. */}}
    cluster-version: {{ $top.Release.Revision }}
    {{- end }}
    {{- end }}
    {{- with include "settings" $top | trim }}
    {{- . | nindent 4 }}
    {{- end }}
  {{- end }}
