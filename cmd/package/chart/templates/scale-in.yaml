{{- include "state" . }}
{{- $servers := int .Values.servers }}
{{- $before := .Values.state.previousServers }}
{{- if and (eq .Values.engine "redis") (gt $before $servers) }}
{{- if include "cluster" . }}
{{- if ne (int .Values.previousServers) $before }}
{{- fail (printf "servers: deleting a node of a cluster loses its keys. Run cachesrv cluster remove for the pods %d to %d, then confirm with previousServers=%d" $servers (sub $before 1) $before) }}
{{- end }}
{{- else }}
{{- /* Removes the surplus members from the group. If it fails, Helm stops the upgrade before any pod is deleted. */}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "name" . }}-scale-in
  labels: {{- include "labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  template:
    metadata:
      labels:
        app.kubernetes.io/name: cachesrv-scale-in
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, seccompProfile: {type: RuntimeDefault}}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 6 }}
      {{- end }}
      containers:
      - name: leave
        image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - leave
        - --addr={{ include "host" (dict "top" . "number" 0) }}:6379
        {{- range $i := untilStep $servers $before 1 }}
        - {{ include "host" (dict "top" $ "number" $i) }}:6379
        {{- end }}
        env:
        - {name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: {{ include "secret" . }}, key: password}}}
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}
{{- end }}
