{{- if not (include "synod.isSeat" .) -}}
{{- $name := printf "%s-operator" .Release.Name -}}
{{- $all := list . "operator" -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" $all | nindent 4 }}
  {{- with .Values.operator.serviceAccountAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" $all | nindent 4 }}
spec:
  replicas: {{ .Values.operator.replicas }}
  selector:
    matchLabels: {{- include "synod.selector" $all | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "synod.selector" $all | nindent 8 }}
        {{- with .Values.operator.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        kubectl.kubernetes.io/default-container: operator
        checksum/config: {{ toJson .Values.config | sha256sum }}
        {{- with include "synod.proxyChecksum" . }}{{ nindent 8 . }}{{ end }}
        {{- with .Values.operator.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: true
      {{- with include "synod.pullSecrets" . | trim }}{{ . | nindent 6 }}{{ end }}
      securityContext: {{- include "synod.podSecurity" . | nindent 8 }}
      {{- with include "synod.placement" .Values.operator | trim }}{{ . | nindent 6 }}{{ end }}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "synod.selector" $all | nindent 14 }}
        {{- end }}
      {{- $hostData := index .Values.release.hostData .Values.release.architecture }}
      {{- if and .Values.release.create $hostData }}
      {{- include "synod.checkHostData" . }}
      initContainers:
        # Registers the release of this chart. It changes nothing if the release exists.
        - name: release
          image: {{ include "synod.image" (list . .Values.images.operator) }}
          imagePullPolicy: {{ .Values.images.pullPolicy }}
          args:
            - release
            - --name={{ include "synod.release" . }}
            - --image={{ include "synod.image" (list . .Values.images.node) }}
            - --architecture={{ .Values.release.architecture }}
            - --host-data={{ $hostData }}
            {{- with .Values.release.allow }}
            - {{ printf "--allow=%s" (toJson .) | quote }}
            {{- end }}
            {{- with include "synod.ledgerHostData" . }}
            - --ledger-image={{ include "synod.image" (list $ (merge dict ($.Values.images.ledger | default dict) (dict "name" "synod-ledger"))) }}
            - --ledger-host-data={{ . }}
            {{- with $.Values.release.ledger.allow }}
            - {{ printf "--ledger-allow=%s" (toJson .) | quote }}
            {{- end }}
            {{- end }}
          securityContext: {{- include "synod.containerSecurity" . | nindent 12 }}
          resources: {{- toYaml .Values.operator.resources | nindent 12 }}
      {{- end }}
      containers:
        - name: operator
          image: {{ include "synod.image" (list . .Values.images.operator) }}
          imagePullPolicy: {{ .Values.images.pullPolicy }}
          args:
            - manager
            - --config=/etc/synod/operator.json
            - --log-level={{ .Values.operator.logLevel }}
            - --cluster-domain={{ include "synod.domain" . }}
            {{- if .Values.openShift }}
            - --assigned-user
            {{- end }}
            {{- with .Values.images.pullSecrets }}
            - --pull-secrets={{ join "," . }}
            {{- end }}
            {{- if .Values.images.copyPullSecrets }}
            - --copy-pull-secrets
            {{- end }}
            {{- if eq (toString .Values.metrics.nodes) "false" }}
            - --node-metrics=false
            {{- end }}
            {{- with .Values.namespaces }}
            - --namespaces={{ join "," . }}
            {{- end }}
          {{- with .Values.proxy }}
          {{- if or .https .http }}
          {{- include "synod.proxy" $ | nindent 10 }}
          {{- end }}
          {{- end }}
          ports:
            - {name: metrics, containerPort: 8080}
            - {name: health, containerPort: 8081}
          livenessProbe:
            httpGet: {path: /healthz, port: health}
            initialDelaySeconds: 10
          readinessProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 2
          securityContext: {{- include "synod.containerSecurity" . | nindent 12 }}
          resources: {{- toYaml .Values.operator.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/synod, readOnly: true}
            - {name: scratch, mountPath: /var/lib/synod}
      volumes:
        - name: config
          configMap:
            name: {{ .Release.Name }}-config
        - name: scratch
          emptyDir: {}
{{- end }}
