{{- /* A number is written as JSON, which keeps fractions and has no exponent for a million. */}}
{{- define "word" }}{{ if kindIs "float64" . }}{{ toJson . }}{{ else }}{{ . }}{{ end }}{{ end }}

{{- define "value" }}
{{- if kindIs "slice" . }}
{{- range $i, $word := . }}{{ if $i }} {{ end }}{{ include "word" $word }}{{ end }}
{{- else }}
{{- include "word" . }}
{{- end }}
{{- end }}

{{- /* The lines of .Values.settings. The probes of a pod with allow-from come from its own loopback address. */}}
{{- define "settings" }}
{{- range $name, $value := .Values.settings }}
{{- $text := include "value" $value }}
{{- if and (eq $name "allow-from") (trim $text) }}{{ $text = printf "%s 127.0.0.1" $text }}{{ end }}
{{ $name }}: {{ quote $text }}
{{- end }}
{{- end }}

{{- /* The kubelet connects from an address that allow-from and protected mode refuse, and that the chart cannot know. */}}
{{- define "probe" }}
{{- $settings := .top.Values.settings | default dict }}
{{- $protected := has (get $settings "protected-mode" | toString | lower) (list "yes" "true" "on" "1") }}
{{- if or (get $settings "allow-from") (and $protected (not .top.Values.password) (not .top.Values.existingSecret)) -}}
exec: {command: [cachesrv, probe, "http://127.0.0.1:{{ .top.Values.httpPort }}{{ .path }}"]}
{{- else -}}
httpGet: {path: {{ .path }}, port: http}
{{- end }}
{{- end }}
