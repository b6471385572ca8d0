{{- if include "synod.hasProxyPassword" . -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-proxy-urls
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" (list . "proxy") | nindent 4 }}
data:
  HTTPS_PROXY: {{ b64enc .Values.proxy.https | quote }}
  HTTP_PROXY: {{ b64enc .Values.proxy.http | quote }}
{{- end }}
