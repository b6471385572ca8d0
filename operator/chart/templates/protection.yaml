{{- if not (include "synod.isSeat" .) -}}
{{- $labels := include "synod.labels" (list . "operator") -}}
# Refuses to delete protected networks. Kubernetes cannot undo a deletion, so the operator could only delay it.
# A network cannot outlive its namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-protection
  labels: {{- $labels | nindent 4 }}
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
# Refuses to delete the disks of a protected network's nodes. The operator deletes a disk only when its ledger is
# stored elsewhere. Retained disks belong to no node, and are the user's to delete.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-disk-protection
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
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
        operations: [DELETE]
        resources: [persistentvolumeclaims]
  matchConditions:
    - name: not-the-operator
      expression: "request.userInfo.username != 'system:serviceaccount:{{ .Release.Namespace }}:{{ .Release.Name }}-operator'"
    {{- with .Values.namespaces }}
    - name: in-our-namespaces # another installation's operator must be able to delete its disks
      expression: {{ printf "request.namespace in %s" (toJson .) | quote }}
    {{- end }}
  validations:
    - expression: "oldObject.metadata.labels['managed.synod/network'] != params.metadata.name || !has(params.spec.deleteProtection) || !params.spec.deleteProtection"
      messageExpression: "'this is a disk of the network ' + params.metadata.name + ', which is protected from deletion: set its spec.deleteProtection to false first'"
      reason: Forbidden
{{- range list "namespace" "disk" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $.Release.Name }}-{{ . }}-protection
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $.Release.Name }}-{{ . }}-protection
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
{{- end }}
{{- end }}
