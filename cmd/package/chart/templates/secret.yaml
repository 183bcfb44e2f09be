{{- include "state" . }}
{{- if and .Values.password (not .Values.existingSecret) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "name" . }}
  labels: {{- include "labels" . | nindent 4 }}
stringData:
  password: {{ .Values.password | quote }}
  {{- /* Present even if empty: an upgrade does not delete a key that disappears from stringData. */}}
  previous-password: {{ .Values.state.previousPassword | quote }}
  {{- if or (include "group" .) (include "cluster" .) }}
  group-secret: {{ .Values.state.groupSecret | quote }}
  {{- end }}
{{- end }}
