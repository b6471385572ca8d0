{{- if and .Values.metrics.podMonitor.create (not (include "synod.isSeat" .)) }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "synod.labels" (list . "metrics") | nindent 4 }}
    {{- with .Values.metrics.podMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ .Chart.Name }}
      app.kubernetes.io/instance: {{ .Release.Name }}
  podMetricsEndpoints:
    - {port: metrics, interval: {{ .Values.metrics.podMonitor.interval }}, honorLabels: true} # namespace is that of a network
{{- end }}
