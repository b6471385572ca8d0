# The webhook, for the namespace four-eyes. README.md has the steps that install it.
apiVersion: apps/v1
kind: Deployment
metadata: { name: four-eyes, namespace: four-eyes }
spec:
  replicas: 2 # while none responds, the guarded namespaces get no new pods
  selector: { matchLabels: { app: four-eyes } }
  template:
    metadata: { labels: { app: four-eyes } }
    spec:
      automountServiceAccountToken: false
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: four-eyes } }
      containers:
        - name: webhook
          image: IMAGE
          args:
            - --system=$(SYSTEM)
            - --service-cert=/trust/service_cert.pem
            - --tls-cert=/tls/tls.crt
            - --tls-key=/tls/tls.key
          env:
            - name: SYSTEM
              valueFrom: { configMapKeyRef: { name: four-eyes, key: system } }
          ports: [{ name: https, containerPort: 8443 }]
          readinessProbe: { httpGet: { scheme: HTTPS, port: https, path: /healthz } }
          resources: { requests: { cpu: 20m, memory: 32Mi }, limits: { memory: 256Mi } }
          securityContext:
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          volumeMounts:
            - { name: trust, mountPath: /trust, readOnly: true }
            - { name: tls, mountPath: /tls, readOnly: true }
      volumes:
        - { name: trust, configMap: { name: four-eyes } }
        - { name: tls, secret: { secretName: four-eyes } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: four-eyes, namespace: four-eyes }
spec:
  minAvailable: 1
  selector: { matchLabels: { app: four-eyes } }
---
apiVersion: v1
kind: Service
metadata: { name: four-eyes, namespace: four-eyes }
spec:
  selector: { app: four-eyes }
  ports: [{ port: 443, targetPort: https }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: four-eyes }
webhooks:
  - name: four-eyes.four-eyes.svc
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    clientConfig:
      service: { name: four-eyes, namespace: four-eyes, path: /validate }
      caBundle: CA_BUNDLE
    # Do not give this label to the namespace four-eyes: the webhook could not start again.
    namespaceSelector: { matchLabels: { four-eyes: required } }
    rules:
      - operations: [CREATE, UPDATE]
        apiGroups: [""]
        apiVersions: [v1]
        resources: [pods, pods/ephemeralcontainers, replicationcontrollers]
      - operations: [CREATE, UPDATE]
        apiGroups: [apps]
        apiVersions: [v1]
        resources: [deployments, replicasets, statefulsets, daemonsets]
      - operations: [CREATE, UPDATE]
        apiGroups: [batch]
        apiVersions: [v1]
        resources: [jobs, cronjobs]
