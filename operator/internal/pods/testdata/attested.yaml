metadata:
  annotations:
    managed.synod/settings: 3e82888592b7743c
    note: x
  labels:
    managed.synod/network: bank
    managed.synod/ordinal: "4"
    team: a
  name: bank-4
  namespace: money
  ownerReferences:
  - apiVersion: managed.synod/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Network
    name: bank
    uid: "1"
spec:
  affinity:
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - preference:
          matchExpressions:
          - key: topology.kubernetes.io/zone
            operator: In
            values:
            - zone-1
        weight: 100
  automountServiceAccountToken: false
  containers:
  - args:
    - node
    - --config
    - /etc/synod/node.json
    - --log-level
    - info
    env:
    - name: SYNOD_PUBLISHED_HOST
      valueFrom:
        fieldRef:
          fieldPath: status.podIP
    - name: SYNOD_LARGE_LEDGER_FILES
      value: "true"
    - name: GOMEMLIMIT
      value: "900000000"
    image: synod-node:1
    lifecycle:
      preStop:
        sleep:
          seconds: 1
    name: node
    ports:
    - containerPort: 8000
      name: clients
      protocol: TCP
    - containerPort: 8001
      name: joins
      protocol: TCP
    - containerPort: 8002
      name: self
      protocol: TCP
    - containerPort: 8100
      name: nodes
      protocol: TCP
    readinessProbe:
      failureThreshold: 2
      httpGet:
        path: /node/ready/gov
        port: clients
        scheme: HTTPS
      periodSeconds: 2
      timeoutSeconds: 2
    resources:
      limits:
        memory: 1G
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
      runAsNonRoot: false
      runAsUser: 0
    terminationMessagePolicy: FallbackToLogsOnError
    volumeMounts:
    - mountPath: /var/lib/synod
      name: data
    - mountPath: /etc/synod
      name: config
      readOnly: true
    - mountPath: /dev/sev-guest
      name: sev-guest
  enableServiceLinks: false
  imagePullSecrets:
  - name: registry
  nodeSelector:
    disk: fast
    kubernetes.io/arch: arm64
  priorityClassName: high
  restartPolicy: Never
  runtimeClassName: kata-qemu-snp
  securityContext:
    fsGroup: 65532
    runAsGroup: 65532
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile:
      type: RuntimeDefault
  terminationGracePeriodSeconds: 15
  tolerations:
  - effect: NoExecute
    key: node.kubernetes.io/not-ready
    operator: Exists
  - effect: NoExecute
    key: node.kubernetes.io/unreachable
    operator: Exists
    tolerationSeconds: 10
  topologySpreadConstraints:
  - labelSelector:
      matchExpressions:
      - key: managed.synod/reader
        operator: DoesNotExist
      matchLabels:
        managed.synod/network: bank
    maxSkew: 1
    nodeTaintsPolicy: Honor
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
  - labelSelector:
      matchExpressions:
      - key: managed.synod/reader
        operator: DoesNotExist
      matchLabels:
        managed.synod/network: bank
    maxSkew: 1
    nodeTaintsPolicy: Honor
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
  volumes:
  - name: data
    persistentVolumeClaim:
      claimName: bank-4
  - configMap:
      name: bank-4
    name: config
  - hostPath:
      path: /dev/sev-guest
    name: sev-guest
status: {}
