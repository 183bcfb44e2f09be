{{- include "state" . }}
{{- $replicated := or (include "group" .) (include "cluster" .) }}
{{- $storage := and (eq .Values.engine "redis") .Values.storage.enabled }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "name" . }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.servers }}
  serviceName: {{ include "name" . }}-members
  podManagementPolicy: Parallel # a member is not ready without a quorum, so the pods must start together
  {{- if $replicated }}
  minReadySeconds: {{ hasKey .Values "minReadySeconds" | ternary .Values.minReadySeconds 30 }}
  {{- end }}
  selector:
    matchLabels: {{- include "selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "selector" . | nindent 8 }}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: {{ .Values.httpPort | quote }}
        {{- /* Nothing in the pod template may depend on the number of servers, or scaling would restart every pod. */}}
        checksum/settings: {{ list (include "group" .) (include "cluster" .) (include "settings" .) | toJson | sha256sum }}
        {{- if and .Values.password (not .Values.existingSecret) }}
        checksum/secret: {{ list .Release.Namespace .Release.Name .Values.password .Values.state.previousPassword .Values.state.groupSecret | toJson | sha256sum }}
        {{- end }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # a service named cachesrv would set CACHESRV_PORT
      terminationGracePeriodSeconds: 300 # a stop saves the data, or hands the primary's role over
      securityContext:
        {runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 6 }}
      {{- end }}
      containers:
      - name: cachesrv
        image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: CACHESRV_CONFIG, value: /etc/cachesrv/$(POD_NAME).yaml}
        {{- if eq .Values.engine "memcached" }}
        - {name: CACHESRV_CONFIG_WATCH, value: "yes"} # to follow the list of nodes
        {{- end }}
        {{- if or .Values.password .Values.existingSecret }}
        {{- range $variable := list "CACHESRV_REQUIREPASS" "CACHESRV_MASTERAUTH" "REDISCLI_AUTH" }}
        - {name: {{ $variable }}, valueFrom: {secretKeyRef: {name: {{ include "secret" $ }}, key: password}}}
        {{- end }}
        {{- range $variable := list "CACHESRV_REQUIREPASS_ALTERNATE" "CACHESRV_MASTERAUTH_ALTERNATE" }}
        - {name: {{ $variable }}, valueFrom: {secretKeyRef: {name: {{ include "secret" $ }}, key: previous-password, optional: true}}}
        {{- end }}
        {{- end }}
        {{- if $replicated }}
        - {name: CACHESRV_GROUP_SECRET, valueFrom: {secretKeyRef: {name: {{ include "secret" . }}, key: group-secret}}}
        {{- end }}
        ports:
        - {name: {{ .Values.engine }}, containerPort: {{ include "port" . }}}
        - {name: http, containerPort: {{ .Values.httpPort }}}
        livenessProbe:
          {{- include "probe" (dict "top" . "path" "/healthz") | nindent 10 }}
          timeoutSeconds: 6 # /healthz gives a busy server five seconds
          failureThreshold: 6
        readinessProbe:
          {{- include "probe" (dict "top" . "path" "/readyz") | nindent 10 }}
          timeoutSeconds: 3
          periodSeconds: 5
        resources: {{- toYaml .Values.resources | nindent 10 }}
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
        volumeMounts:
        - {name: settings, mountPath: /etc/cachesrv, readOnly: true}
        - {name: data, mountPath: /data}
        - {name: tmp, mountPath: /tmp}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- if .Values.affinity }}
      affinity: {{- toYaml .Values.affinity | nindent 8 }}
      {{- else }}
      topologySpreadConstraints:
      {{- range $where := list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
      - topologyKey: {{ $where }}
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {{- include "selector" $ | nindent 12 }}
      {{- end }}
      {{- end }}
      volumes:
      - name: settings
        configMap: {name: {{ include "name" . }}}
      - name: tmp
        emptyDir: {}
      {{- if not $storage }}
      - name: data
        emptyDir: {}
      {{- end }}
  {{- if $storage }}
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      {{- with .Values.storage.className }}
      storageClassName: {{ . }}
      {{- end }}
      resources:
        requests:
          storage: {{ .Values.storage.size }}
  {{- end }}
