{{- if not (include "synod.isSeat" .) -}}
# Refuses to delete protected networks. Kubernetes cannot undo a deletion, so the operator could only delay it.
# A network cannot outlive its namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-protection
  labels: {{- include "synod.labels" (list . "operator") | nindent 4 }}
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
  labels: {{- include "synod.labels" (list . "operator") | nindent 4 }}
spec:
  policyName: {{ .Release.Name }}-protection
  validationActions: [Deny]
{{- end }}
