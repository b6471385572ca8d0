# Values of the chart. values.schema.json refuses names that are not here.

# Tells these defaults from those of another chart. Leave it out of your own values.
valuesID: source

images:
  # Where you pushed the images of the release, such as registry.example.com/synod.
  registry: localhost
  pullPolicy: IfNotPresent
  # Names of Secrets in the namespace of the operator. The pods of a network use the Secrets with these
  # names in their own namespace.
  pullSecrets: []
  # Copy them to the namespace of each network. Whoever may read Secrets there then has them.
  copyPullSecrets: false
  operator:
    name: synod-operator
    tag: "" # the version of the chart
    digest: "" # sha256:…; replaces the tag
  node:
    name: synod-node
    tag: ""
    digest: ""
  ledger:
    name: synod-ledger
    tag: ""
    digest: ""
  seat: # it has both synod and synod-node
    name: synod
    tag: ""
    digest: ""

# The Release of this chart: the binary that the nodes of new networks run. Existing networks
# keep theirs until you change spec.release.
release:
  create: true
  name: "" # the version of the chart. A release never changes: use another name for another image
  architecture: amd64 # of the machines for nodes: amd64 or arm64
  hostData: # SHA-256 of the binary synod-node in the image. The chart of a release has them. Another one needs a name
    amd64: ""
    arm64: ""
  allow: {} # what nodes prove on AMD SEV-SNP: see docs/operate/image.md#on-kubernetes
  ledger: # the same for synod-ledger, which networks of the kind ledger run
    hostData:
      amd64: ""
      arm64: ""
    allow: {} # if only release.allow is set, the release runs no ledgers

# The custom resources. They stay when the chart is removed, and your networks with them.
crds:
  create: true

# Namespaces in which the operator may work. Empty: all.
namespaces: []

# The domain of the cluster's Services. Certificates have names in it.
clusterDomain: cluster.local

# Pods name no user and no group. OpenShift assigns them, and refuses pods that name others.
openShift: false

# Keys and values that the operator and the management API share: see docs/operate/kubernetes.md.
config: {}

# A proxy for connections that leave the cluster. New nodes get these variables too.
# A URL with a password is kept in a Secret, here and in the namespace of each network.
proxy:
  https: "" # HTTPS_PROXY, such as http://proxy.example.com:3128
  http: "" # HTTP_PROXY
  except: [] # NO_PROXY. The API server and names that end with .svc or the cluster's domain are added

operator:
  replicas: 2 # one works, the other one takes over
  logLevel: info
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 1Gi}
  nodeSelector: {}
  # After this time on a lost machine, a replica is replaced. Without them, it would be five minutes.
  tolerations:
    - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
    - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
  affinity: {}
  priorityClassName: ""
  # For example the role of a backup store with auth=web-identity.
  serviceAccountAnnotations: {}
  podAnnotations: {}
  podLabels: {}

# The management API of Azure Managed CCF, and the portal.
api:
  create: true
  config: {} # keys of its own: see docs/operate/kubernetes.md
  logLevel: info
  # A resource group that clients create is a namespace. Without this right, create and label the
  # namespaces yourself.
  createNamespaces: true
  # Its certificate authority, roles, and audit log. The disk stays when the chart is removed.
  storage:
    size: 1Gi
    className: "" # the default of the cluster
    existingClaim: ""
  service:
    type: ClusterIP
    port: 443
    annotations: {}
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 512Mi}
  nodeSelector: {}
  # As for the operator. The new pod starts only if the disk can follow it to another machine.
  tolerations:
    - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
    - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
  affinity: {}
  priorityClassName: ""
  # For example the role of a backup store with auth=web-identity.
  serviceAccountAnnotations: {}
  podAnnotations: {}
  podLabels: {}

metrics:
  # Each scrape of the operator also reads all nodes. Some alert rules need their metrics.
  nodes: true
  # A PodMonitor for the Prometheus Operator.
  podMonitor:
    create: false
    labels: {}
    interval: 30s

networkPolicy:
  create: true
  # Who may read the metrics, and who may use the management API: lists of peers. Empty: everybody
  # who reaches the pods.
  metricsFrom: []
  apiFrom: []

# A party's seat, instead of the operator: see docs/operate/seats.md#on-kubernetes. Of the values above, it uses
# only images, openShift, proxy and clusterDomain.
seat:
  create: false
  # The Secret with the host's key, the party files and trust.json. Empty: RELEASE-seat.
  secret: ""
  as: "" # the host's key: bob_host for the files bob_host_cert.pem and bob_host_privk.pem
  address: "" # HOST:PORT at which clients and the other parties reach the Service
  nodeAddress: "" # the same for other nodes. Empty: the port after that of address
  # How to find the other nodes: names of the party files in the Secret, or URLs.
  partyFiles: []
  urls: []
  start: false # start a new service of the party files. Only one host does
  # Without a TEE, the cluster's administrators can read all data. Otherwise name a confidential runtime class.
  virtual: false
  runtimeClassName: ""
  config: {} # further keys of the node's configuration
  extraArgs: [] # further flags of synod seat run
  logLevel: info
  # The ledger. The disk stays when the chart is removed.
  storage:
    size: 10Gi
    className: "" # the default of the cluster
  service:
    type: LoadBalancer
    annotations: {}
  resources:
    requests: {cpu: 250m, memory: 512Mi}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
