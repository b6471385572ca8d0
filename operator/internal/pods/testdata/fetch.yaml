metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
    karpenter.sh/do-not-disrupt: "true"
    managed.synod/pinned: "true"
    managed.synod/settings: d95dd9440e8c822f
  labels:
    managed.synod/network: bank
    managed.synod/ordinal: "4"
    managed.synod/task: files
  name: bank-4-files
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
    - fetch
    - s3://b/p
    - bank-1
    - /var/lib/synod
    env:
    - name: SYNOD_ACCESS_KEY
      valueFrom:
        secretKeyRef:
          key: access-key
          name: keys
    - name: SYNOD_SECRET_KEY
      valueFrom:
        secretKeyRef:
          key: secret-key
          name: keys
    - name: SYNOD_SESSION_TOKEN
      valueFrom:
        secretKeyRef:
          key: session-token
          name: keys
          optional: true
    image: synod-operator:1
    name: disk
    resources:
      requests:
        cpu: 100m
        memory: 256Mi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
    terminationMessagePolicy: FallbackToLogsOnError
    volumeMounts:
    - mountPath: /var/lib/synod
      name: data
  enableServiceLinks: false
  nodeSelector:
    kubernetes.io/arch: arm64
  restartPolicy: Never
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
    key: node.kubernetes.io/unreachable
    operator: Exists
    tolerationSeconds: 10
  - effect: NoExecute
    key: node.kubernetes.io/not-ready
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
status: {}
