{{- /* CEL: whether an update keeps all that can make the operator or Kubernetes delete a claim. */ -}}
{{- define "synod.keepsRecords" -}}
object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
[[object, oldObject], [oldObject, object]].all(pair, ['labels', 'annotations'].all(part,
  pair[0].metadata[?part].orValue({}).all(key,
    !key.startsWith('managed.synod/') || pair[0].metadata[part][?key] == pair[1].metadata[?part][?key])))
{{- end -}}
{{- if not (include "synod.isSeat" .) -}}
{{- $labels := include "synod.labels" (list . "operator") -}}
# The policies that protect data stay when the chart is removed, as the networks do.
# Refuses to delete protected networks. Kubernetes cannot undo a deletion, so the operator could only delay it.
# A network cannot outlive its namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-protection
  labels: {{- $labels | nindent 4 }}
  annotations: {{- include "synod.kept" $ | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [managed.synod]
        apiVersions: ["*"]
        operations: [DELETE]
        resources: [networks]
  validations:
    - expression: "!has(oldObject.spec.deleteProtection) || !oldObject.spec.deleteProtection || has(namespaceObject.metadata.deletionTimestamp)"
      message: "the network is protected from deletion: set spec.deleteProtection to false first"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Name }}-protection
  labels: {{- $labels | nindent 4 }}
  annotations: {{- include "synod.kept" $ | nindent 4 }}
spec:
  policyName: {{ .Release.Name }}-protection
  validationActions: [Deny]
---
# Refuses to delete a namespace that has a protected network. Each Network of the namespace is a parameter.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-namespace-protection
  labels: {{- $labels | nindent 4 }}
  annotations: {{- include "synod.kept" $ | nindent 4 }}
spec:
  # A fault of this policy must not block all namespaces of the cluster. The next policy still keeps the disks then.
  failurePolicy: Ignore
  paramKind: {apiVersion: managed.synod/v1alpha1, kind: Network}
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [namespaces]
  validations:
    - expression: "!has(params.spec.deleteProtection) || !params.spec.deleteProtection"
      messageExpression: "'the network ' + params.metadata.name + ' in this namespace is protected from deletion: set its spec.deleteProtection to false first'"
      reason: Forbidden
---
# Refuses to delete the disks of a protected network's nodes, or to change the records by which the operator would. The
# operator deletes a disk only when its ledger is stored elsewhere. Retained disks belong to no node, and are the user's to delete.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-disk-protection
  labels: {{- $labels | nindent 4 }}
  annotations: {{- include "synod.kept" $ | nindent 4 }}
spec:
  # This policy can outlast the definition of its parameter, and must not block claims then. Their volumes still stay.
  failurePolicy: Ignore
  paramKind: {apiVersion: managed.synod/v1alpha1, kind: Network}
  matchConstraints:
    objectSelector:
      matchExpressions:
        - {key: managed.synod/network, operator: Exists}
        - {key: managed.synod/ordinal, operator: Exists}
        - {key: managed.synod/retained, operator: DoesNotExist}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE, UPDATE]
        resources: [persistentvolumeclaims, persistentvolumeclaims/status]
  matchConditions:
    - name: may-lose-the-disk
      expression: >-
        request.operation == 'DELETE' || !({{ include "synod.keepsRecords" . | nindent 8 }})
    - name: not-the-operator
      expression: "request.userInfo.username != 'system:serviceaccount:{{ .Release.Namespace }}:{{ .Release.Name }}-operator'"
    {{- with .Values.namespaces }}
    - name: in-our-namespaces # another installation's operator must be able to delete its disks
      expression: {{ printf "request.namespace in %s" (toJson .) | quote }}
    {{- end }}
  validations:
    - expression: "oldObject.metadata.?labels[?'managed.synod/network'].orValue('') != params.metadata.name || !has(params.spec.deleteProtection) || !params.spec.deleteProtection"
      messageExpression: "'this is a disk of the network ' + params.metadata.name + ', which is protected from deletion: set its spec.deleteProtection to false first'"
      reason: Forbidden
{{- range list "namespace" "disk" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $.Release.Name }}-{{ . }}-protection
  labels: {{- $labels | nindent 4 }}
  annotations: {{- include "synod.kept" $ | nindent 4 }}
spec:
  policyName: {{ $.Release.Name }}-{{ . }}-protection
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
{{- end }}
---
# The operator deletes claims and their volumes by the claims' labels and annotations. So a change of these needs the
# right to delete the claim.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-record-protection
  labels: {{- $labels | nindent 4 }}
  annotations: {{- include "synod.kept" $ | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector: # it selects a claim that has the label before or after the change
      matchExpressions:
        - {key: managed.synod/network, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [persistentvolumeclaims, persistentvolumeclaims/status]
  validations:
    - expression: >-
        {{- include "synod.keepsRecords" . | nindent 8 }} ||
        authorizer.group('').resource('persistentvolumeclaims').namespace(request.namespace).name(request.name).check('delete').allowed()
      message: "this change could destroy the disk: you need the right to delete the claim to change its owners, or its labels and annotations that begin with managed.synod/"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Name }}-record-protection
  labels: {{- $labels | nindent 4 }}
  annotations: {{- include "synod.kept" $ | nindent 4 }}
spec:
  policyName: {{ .Release.Name }}-record-protection
  validationActions: [Deny]
---
# Refuses to delete or replace the keys of the operator member, also with their namespace. They can be the only way to a
# network's recovery share, even after the network has gone and has left disks or backups. It also keeps the records of
# which namespace may get each share. Without them, a tenant could claim another tenant's share.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-key-protection
  labels: {{- $labels | nindent 4 }}
  annotations: {{- include "synod.kept" $ | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE, UPDATE]
        resources: [secrets]
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [namespaces, configmaps]
  matchConditions:
    # The deletion of a collection has no name in its request.
    - name: the-keys
      expression: >-
        request.resource.resource == 'configmaps'
        ? oldObject.metadata.?labels[?'managed.synod/share-record'].hasValue() && !oldObject.metadata.name.startsWith('restore-')
        : request.resource.resource == 'namespaces' || oldObject.metadata.name == 'synod-operator-member'
  variables:
    - name: home
      expression: "request.resource.resource == 'namespaces' ? dyn(oldObject.metadata) : dyn(namespaceObject.metadata)"
    - name: allowed
      expression: "has(variables.home.deletionTimestamp) || variables.home.?annotations[?'managed.synod/allow-key-loss'].orValue('') == 'true'"
  validations:
    - expression: "variables.allowed || request.resource.resource != 'configmaps'"
      message: >-
        this ConfigMap is protected from deletion, because it keeps other namespaces from a recovery share.
        If the backups of its service are gone, run: kubectl annotate namespace {{ .Release.Namespace }} managed.synod/allow-key-loss=true
      reason: Forbidden
    - expression: "variables.allowed || request.operation == 'UPDATE' && dyn(object).?data == dyn(oldObject).?data"
      message: >-
        the Secret synod-operator-member is protected from deletion, because it can hold the only recovery share of a network, its disks and its backups.
        Save a copy, and then run: kubectl annotate namespace {{ .Release.Namespace }} managed.synod/allow-key-loss=true
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Name }}-key-protection
  labels: {{- $labels | nindent 4 }}
  annotations: {{- include "synod.kept" $ | nindent 4 }}
spec:
  policyName: {{ .Release.Name }}-key-protection
  validationActions: [Deny]
---
# RBAC cannot limit the operator's right to patch volumes. Without this policy, it could give itself any volume of the cluster.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-volume-limits
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [persistentvolumes]
  matchConditions:
    - name: the-operator
      expression: "request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ .Release.Name }}-operator'"
  variables:
    - {name: before, expression: "dyn(oldObject.spec)"}
    - {name: after, expression: "dyn(object.spec)"}
  validations:
    - expression: >-
        variables.before.all(k, k in variables.after) &&
        variables.after.all(k, k == 'persistentVolumeReclaimPolicy' || k in variables.before && variables.after[k] == variables.before[k])
      message: "in the spec of a volume, the operator may change only the reclaim policy"
      reason: Forbidden
    - expression: "oldObject.status.phase == 'Bound' || oldObject.metadata.?labels[?'managed.synod/network'].hasValue()"
      message: "the operator may not change a volume that has no claim, unless it is a node's"
      reason: Forbidden
    {{- with .Values.namespaces }}
    - expression: {{ printf "oldObject.spec.?claimRef.?namespace.orValue('') in %s" (toJson .) | quote }}
      message: "the operator may change only the volumes of its namespaces"
      reason: Forbidden
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Name }}-volume-limits
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ .Release.Name }}-volume-limits
  validationActions: [Deny]
{{- end }}
