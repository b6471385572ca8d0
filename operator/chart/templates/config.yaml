{{- if not (include "synod.isSeat" .) -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-config
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" (list . "operator") | nindent 4 }}
data:
  operator.json: {{ toPrettyJson .Values.config | quote }}
  api.json: {{ mustMergeOverwrite (deepCopy .Values.config) .Values.api.config | toPrettyJson | quote }}
{{- end }}
