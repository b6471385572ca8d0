metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
    karpenter.sh/do-not-disrupt: "true"
    managed.synod/pinned: "true"
    managed.synod/settings: 3e82888592b7743c
    note: x
  labels:
    managed.synod/network: bank
    managed.synod/ordinal: "4"
    managed.synod/task: files
    team: a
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
    - copy
    - /from
    - /var/lib/synod
    - --sealed
    image: synod-operator:1
    name: disk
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
    - mountPath: /from
      name: from
      readOnly: true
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
  - name: from
    persistentVolumeClaim:
      claimName: bank-2
status: {}
