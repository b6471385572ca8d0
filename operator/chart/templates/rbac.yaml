{{- /* What each component may do in the namespaces of networks, and in the whole cluster. The namespace
of the chart is separate: the operator's key and its lease are there. */ -}}
{{- define "synod.rules.operator" }}
- apiGroups: [managed.synod]
  resources: [networks]
  verbs: [get, list, watch, update, patch, delete]
- apiGroups: [managed.synod]
  resources: [backups, operations]
  verbs: [get, list, watch, create, delete]
- apiGroups: [managed.synod]
  resources: [backups, operations] # annotations for tools that restore them without their status
  verbs: [patch]
- apiGroups: [managed.synod]
  resources: [scheduledbackups]
  verbs: [get, list, watch]
- apiGroups: [managed.synod]
  resources: [networks/status, backups/status, scheduledbackups/status, operations/status, networks/finalizers]
  verbs: [update]
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims, services, configmaps]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
- apiGroups: [""] # keys of backup stores, which networks and backups name
  resources: [secrets]
  verbs: [get{{ if or .Values.images.copyPullSecrets (include "synod.hasProxyPassword" .) }}, create, update{{ end }}]
- apiGroups: [""] # its pull secrets, which pods keep beside those of the chart
  resources: [serviceaccounts]
  resourceNames: [default]
  verbs: [get]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: ["", events.k8s.io] # why a pod waits
  resources: [events]
  verbs: [list, create, patch]
{{- end }}
{{- define "synod.clusterRules.operator" }}
- apiGroups: [managed.synod]
  resources: [releases]
  verbs: [get, list, watch, create]
- apiGroups: [""] # zones, and machines that are lost
  resources: [nodes]
  verbs: [get, list, watch]
- apiGroups: [""] # volumes outlive their claims. A policy in protection.yaml limits the changes
  resources: [persistentvolumes]
  verbs: [get, list, watch, patch]
- apiGroups: [""] # the names of resource groups
  resources: [namespaces]
  verbs: [get]
- apiGroups: [coordination.k8s.io] # other operators, which may work on the same networks
  resources: [leases]
  verbs: [list]
- apiGroups: [rbac.authorization.k8s.io] # whether such a lease is really an operator's
  resources: [clusterrolebindings]
  verbs: [list]
{{- end }}
{{- define "synod.rules.api" }}
- apiGroups: [managed.synod]
  resources: [networks, operations]
  verbs: [get, list, watch, create, update]
- apiGroups: [managed.synod]
  resources: [operations/status]
  verbs: [update]
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
- apiGroups: [""] # keys of backup stores that clients send
  resources: [secrets]
  verbs: [get, create, update]
{{- end }}
{{- define "synod.clusterRules.api" }}
- apiGroups: [managed.synod]
  resources: [releases]
  verbs: [get, list, watch]
- apiGroups: [""] # resource groups are namespaces
  resources: [namespaces]
  verbs: [get, list, watch{{ if .Values.api.createNamespaces }}, create{{ end }}]
{{- end }}
{{- define "synod.bindings" }}
{{- $root := index . 0 }}{{ $component := index . 1 }}{{ $name := printf "%s-%s" $root.Release.Name $component }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
rules:
{{- include (printf "synod.clusterRules.%s" $component) $root }}
{{- if not $root.Values.namespaces }}
{{- include (printf "synod.rules.%s" $component) $root }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ $root.Release.Namespace }}}
{{- range $root.Values.namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ . }}
  labels: {{- include "synod.labels" (list $root $component) | nindent 4 }}
rules:
{{- include (printf "synod.rules.%s" $component) $root }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ . }}
  labels: {{- include "synod.labels" (list $root $component) | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ $root.Release.Namespace }}}
{{- end }}
{{- end }}
{{- if not (include "synod.isSeat" .) }}
{{- include "synod.bindings" (list . "operator") }}
{{- if .Values.api.create }}
{{- include "synod.bindings" (list . "api") }}
{{- end }}
---
# In the namespace of the operator: who works, and the keys with which it signs.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}-operator-own
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" (list . "operator") | nindent 4 }}
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list, watch, create, update, patch]
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create]
- apiGroups: [""] # which namespace may have its recovery share of a service
  resources: [configmaps]
  verbs: [get, create]
- apiGroups: [""] # its own image, which prepares the disks of nodes
  resources: [pods]
  verbs: [get]
- apiGroups: ["", events.k8s.io]
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}-operator-own
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" (list . "operator") | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-operator-own}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}-operator, namespace: {{ .Release.Namespace }}}
{{- if .Values.api.create }}
---
# The key with which the operator signs: nodes send their ledgers, which the portal shows, to members only.
# And the keys of named backup stores, whose backups the API lists.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}-api-own
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" (list . "api") | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [secrets]
  resourceNames:
    - synod-operator-member
    {{- range mustMergeOverwrite (deepCopy .Values.config) .Values.api.config | dig "backup" "stores" dict }}
    {{- with replace "%2F" "/" . | regexFind (printf "credentials=%s/[^&]+" $.Release.Namespace) }}
    - {{ base . | quote }}
    {{- end }}
    {{- end }}
  verbs: [get]
- apiGroups: [coordination.k8s.io] # whether an operator keeps the status of networks recent
  resources: [leases]
  resourceNames: [synod-operator]
  verbs: [get]
- apiGroups: [""] # tells the operator of the restores that it has allowed
  resources: [configmaps]
  verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}-api-own
  namespace: {{ .Release.Namespace }}
  labels: {{- include "synod.labels" (list . "api") | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-api-own}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}-api, namespace: {{ .Release.Namespace }}}
{{- end }}
{{- end }}
