{{- if and .Values.networkPolicy.create (not (include "synod.isSeat" .)) -}}
{{- $all := list . "operator" -}}
# Networks have policies of their own, which the operator makes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" $all | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "synod.selector" $all | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: metrics}]
      {{- with .Values.networkPolicy.metricsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- if .Values.api.create }}
{{- $all = list . "api" }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}-api
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" $all | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "synod.selector" $all | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: https}]
      {{- with .Values.networkPolicy.apiFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports: [{port: metrics}]
      {{- with .Values.networkPolicy.metricsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
