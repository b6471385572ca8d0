{{- if and .Values.api.create (not (include "synod.isSeat" .)) }}
{{- $name := printf "%s-api" .Release.Name -}}
{{- $all := list . "api" -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" $all | nindent 4 }}
  {{- with .Values.api.serviceAccountAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" $all | nindent 4 }}
  {{- with .Values.api.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.api.service.type }}
  selector: {{- include "synod.selector" $all | nindent 4 }}
  ports:
    - {name: https, port: {{ .Values.api.service.port }}, targetPort: https}
{{- if not .Values.api.storage.existingClaim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" $all | nindent 4 }}
  annotations: {{- include "synod.kept" . | nindent 4 }}
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.api.storage.className }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests: {storage: {{ .Values.api.storage.size }}}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" $all | nindent 4 }}
spec:
  replicas: 1 # its disk belongs to one pod
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "synod.selector" $all | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "synod.selector" $all | nindent 8 }}
        {{- with .Values.api.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        kubectl.kubernetes.io/default-container: api
        checksum/config: {{ list .Values.config .Values.api.config | toJson | sha256sum }}
        {{- with include "synod.proxyChecksum" . }}{{ nindent 8 . }}{{ end }}
        {{- with .Values.api.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: true
      {{- with include "synod.pullSecrets" . | trim }}{{ . | nindent 6 }}{{ end }}
      securityContext: {{- include "synod.podSecurity" . | nindent 8 }}
      {{- with include "synod.placement" .Values.api | trim }}{{ . | nindent 6 }}{{ end }}
      containers:
        - name: api
          image: {{ include "synod.image" (list . .Values.images.operator) }}
          imagePullPolicy: {{ .Values.images.pullPolicy }}
          args:
            - api
            - --data=/var/lib/synod
            - --config=/etc/synod/api.json
            - --log-level={{ .Values.api.logLevel }}
            - --service={{ $name }}.{{ .Release.Namespace }}
            - --cluster-domain={{ include "synod.domain" . }}
            - --port={{ .Values.api.service.port }}
            {{- with .Values.namespaces }}
            - --namespaces={{ join "," . }}
            {{- end }}
          {{- with .Values.proxy }}
          {{- if or .https .http }}
          {{- include "synod.proxy" $ | nindent 10 }}
          {{- end }}
          {{- end }}
          ports:
            - {name: https, containerPort: 8400}
            - {name: metrics, containerPort: 8080}
          startupProbe:
            httpGet: {path: /healthz, port: https, scheme: HTTPS}
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: https, scheme: HTTPS}
          readinessProbe:
            httpGet: {path: /healthz, port: https, scheme: HTTPS}
            periodSeconds: 5
          securityContext: {{- include "synod.containerSecurity" . | nindent 12 }}
          resources: {{- toYaml .Values.api.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/synod, readOnly: true}
            - {name: data, mountPath: /var/lib/synod}
      volumes:
        - name: config
          configMap:
            name: {{ .Release.Name }}-config
        - name: data
          persistentVolumeClaim:
            claimName: {{ .Values.api.storage.existingClaim | default $name }}
{{- end }}
