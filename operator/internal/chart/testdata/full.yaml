# Every value of the chart, none of them the default.
images:
  registry: registry.example.com:5000/synod
  pullPolicy: Always
  pullSecrets: [registry]
  copyPullSecrets: true
  operator: {name: operator, digest: "sha256:1111111111111111111111111111111111111111111111111111111111111111"}
  node: {name: node, tag: "0.2.0"}
release:
  name: first
  architecture: arm64
  hostData: {arm64: "2222222222222222222222222222222222222222222222222222222222222222"}
  allow: {snp_host_data: ["33"]}
clusterDomain: corp.example
openShift: true
namespaces: [bank, shop]
config: {backup: {stores: {offsite: "s3://backups/synod?region=eu-central-1"}}}
operator:
  replicas: 1
  logLevel: debug
  resources: {requests: {cpu: 100m}, limits: {memory: 2Gi}}
  nodeSelector: {kubernetes.io/os: linux}
  tolerations: [{key: dedicated, operator: Exists}]
  affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: synod, operator: Exists}]}}]}}
  priorityClassName: system-cluster-critical
  podAnnotations: {team: ledger}
  podLabels: {team: ledger}
  serviceAccountAnnotations: {eks.amazonaws.com/role-arn: writer}
api:
  serviceAccountAnnotations: {eks.amazonaws.com/role-arn: reader}
  config: {hosts: [synod.example.com]}
  logLevel: warn
  storage: {size: 2Gi, className: fast}
  service: {type: LoadBalancer, port: 8443, annotations: {example.com/internal: "true"}}
  resources: {requests: {cpu: 100m}, limits: {memory: 2Gi}}
  nodeSelector: {kubernetes.io/os: linux}
  tolerations: [{key: dedicated, operator: Exists}]
  affinity: {podAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: kubernetes.io/hostname}}]}}
  priorityClassName: system-cluster-critical
  podAnnotations: {team: ledger}
  podLabels: {team: ledger}
metrics: {nodes: false, podMonitor: {create: true, labels: {release: prometheus}, interval: 10s}}
networkPolicy:
  metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  apiFrom: [{ipBlock: {cidr: 10.0.0.0/8}}]
