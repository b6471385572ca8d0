---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: networks.managed.synod
spec:
  group: managed.synod
  names:
    categories:
    - synod
    kind: Network
    listKind: NetworkList
    plural: networks
    shortNames:
    - snet
    singular: network
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.nodes
      name: Nodes
      type: integer
    - jsonPath: .status.ready
      name: Ready
      type: integer
    - jsonPath: .status.state
      name: State
      type: string
    - jsonPath: .status.release
      name: Release
      type: string
    - jsonPath: .status.endpoint
      name: Endpoint
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .spec.kind
      name: Kind
      priority: 1
      type: string
    - jsonPath: .status.reboot.outcome
      name: Reboot
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'Network is a Synod network: nodes that run one service.'
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: NetworkSpec is the desired state of a network.
            properties:
              afterReboot:
                description: |-
                  AfterReboot is what brings the service back when all nodes have stopped. Keepers are programs that
                  members run. With SealedResume the nodes do it alone, but the host can bring back older disks, and
                  read those of virtual nodes. With People, or without a value, members approve each recovery.
                  A later change tells the operator only what to expect: members set up keepers, and vote on sealed resume.
                enum:
                - Keepers
                - SealedResume
                - People
                type: string
              allowOperatorShare:
                description: |-
                  AllowOperatorShare lets a new network start although no member has an encryptionKey. The operator
                  then holds the only recovery share, and can read all data. It has no effect on an existing service.
                type: boolean
              application:
                default: none
                description: 'Application is the first application: none, the sample,
                  or an example. Members deploy others.'
                enum:
                - none
                - sample
                - shared-risk
                - four-eyes
                - registry
                - key-broker
                type: string
              backup:
                description: |-
                  Backup is where and how often the network is backed up. Without it, an operator with the store "default"
                  makes a backup each day, and keeps seven. An empty value turns that off. See ScheduledBackup for backups at
                  certain times.
                properties:
                  continuous:
                    description: 'Continuous: committed ledger files and snapshots
                      are copied as soon as they exist.'
                    type: boolean
                  credentials:
                    description: Credentials is a Secret in the same namespace with
                      the keys access-key and secret-key. Temporary keys also need
                      session-token.
                    properties:
                      name:
                        default: ""
                        description: |-
                          Name of the referent.
                          This field is effectively required, but due to backwards compatibility is
                          allowed to be empty. Instances of this type with an empty value here are
                          almost certainly wrong.
                          More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                        type: string
                    type: object
                    x-kubernetes-map-type: atomic
                  every:
                    description: Every is the time between whole backups, such as
                      24h. Without it, there are none.
                    maxLength: 20
                    pattern: ^([0-9]+h)?([0-9]+m)?([0-9]+s)?$
                    type: string
                    x-kubernetes-validations:
                    - message: use a minute (1m) or more
                      rule: self == '' || duration(self) >= duration('1m')
                  keep:
                    description: Keep is the number of these whole backups to keep.
                      0 keeps all.
                    format: int32
                    minimum: 0
                    type: integer
                  uri:
                    description: |-
                      URI is s3://BUCKET/PREFIX?endpoint=HOST&region=REGION or store:NAME, a store in the
                      operator's configuration. It contains no keys. Empty means store:default.
                    maxLength: 1000
                    type: string
                    x-kubernetes-validations:
                    - message: use s3://BUCKET/PREFIX or store:NAME
                      rule: self.startsWith('s3://') || self.startsWith('store:')
                    - message: 'an address with keys would be readable by everyone
                        who can read this resource: put them into a Secret, and name
                        it in credentials'
                      rule: '!self.contains(''@'')'
                    - message: name the Secret in the field credentials
                      rule: '!self.contains(''credentials='')'
                type: object
                x-kubernetes-validations:
                - message: credentials are for addresses that begin with s3://
                  rule: '!has(self.credentials) || has(self.uri) && self.uri.startsWith(''s3://'')'
              certificateDays:
                default: 90
                description: |-
                  CertificateDays is the validity of the certificates. They are
                  renewed after two thirds of it. With the default, the service's lasts ten years.
                format: int32
                maximum: 365
                minimum: 1
                type: integer
              constitution:
                description: |-
                  Constitution is the JavaScript text of the constitution. Empty means the shipped one for
                  managed networks.
                maxLength: 1000000
                type: string
              curve:
                description: |-
                  Curve is the elliptic curve of the keys of the service and its nodes. secp256r1 signs faster, and has 128
                  instead of 192 bits of security. Without a value, a new network gets secp256r1, and a restored one the
                  curve of its backup. It never changes, even if this field is removed, as operators up to 0.3.0 do.
                enum:
                - secp384r1
                - secp256r1
                type: string
              deleteProtection:
                description: 'DeleteProtection: the network keeps running when somebody
                  deletes it, until this is false.'
                type: boolean
              deletionPolicy:
                default: Retain
                description: |-
                  DeletionPolicy: with Retain, the disks stay when the network or its namespace is deleted, and a new
                  network can be recovered from them (restoreFrom.retained). With Delete, their claims are removed, and
                  their volumes seven days later. With DeleteNow, both are removed at once.
                enum:
                - Retain
                - Delete
                - DeleteNow
                type: string
              kind:
                description: |-
                  Kind: the nodes of a ledger run synod-ledger, and need no application. Without a kind, they run
                  the application of the members.
                enum:
                - ledger
                type: string
              ledger:
                description: Ledger has the type and the first users of a ledger.
                properties:
                  type:
                    description: 'Type: the files and backups of a Public ledger have
                      its entries in the clear. Empty means Private.'
                    enum:
                    - Private
                    - Public
                    type: string
                  users:
                    description: Users are the first users. Without any, the first
                      members are administrators.
                    items:
                      description: LedgerUser is one of the first users of a ledger.
                      properties:
                        certificate:
                          description: Certificate is the user's certificate, PEM.
                          maxLength: 20000
                          minLength: 1
                          type: string
                          x-kubernetes-validations:
                          - message: 'this text has a private key: use the certificate
                              alone'
                            rule: '!self.contains(''PRIVATE KEY'')'
                        principalID:
                          description: PrincipalID is the object ID of a user with
                            tokens of Microsoft Entra ID.
                          pattern: ^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$
                          type: string
                        role:
                          enum:
                          - Reader
                          - Contributor
                          - Administrator
                          type: string
                        tenantID:
                          description: TenantID is the ID of that user's tenant.
                          pattern: ^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$
                          type: string
                      required:
                      - role
                      type: object
                      x-kubernetes-validations:
                      - message: name a user either by certificate, or by principalID
                          and tenantID
                        rule: has(self.certificate) != has(self.principalID) && has(self.principalID)
                          == has(self.tenantID)
                    maxItems: 200
                    type: array
                type: object
              members:
                description: |-
                  Members are the first members of the consortium. Without any, the operator member alone governs the
                  network.
                items:
                  description: Member is one of the first members.
                  properties:
                    certificate:
                      description: Certificate is the member's certificate, PEM.
                      maxLength: 20000
                      type: string
                    data:
                      description: Data is what the service stores about the member.
                      x-kubernetes-preserve-unknown-fields: true
                    encryptionKey:
                      description: |-
                        EncryptionKey is the public RSA key for the member's recovery share, PEM. A member without
                        one gets no share.
                      maxLength: 20000
                      type: string
                  required:
                  - certificate
                  type: object
                maxItems: 100
                type: array
              nodes:
                default: 3
                description: Nodes is the number of nodes. A network of 2f+1 nodes
                  survives the loss of f.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: 'use 1, 3, 5, 7 or 9 nodes: an even number survives no
                    more losses than one node less'
                  rule: self in [1, 3, 5, 7, 9]
              pod:
                description: PodSpec has the parts of the nodes' pods that users choose.
                properties:
                  affinity:
                    description: Affinity is a group of affinity scheduling rules.
                    properties:
                      nodeAffinity:
                        description: Describes node affinity scheduling rules for
                          the pod.
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              The scheduler will prefer to schedule pods to nodes that satisfy
                              the affinity expressions specified by this field, but it may choose
                              a node that violates one or more of the expressions. The node that is
                              most preferred is the one with the greatest sum of weights, i.e.
                              for each node that meets all of the scheduling requirements (resource
                              request, requiredDuringScheduling affinity expressions, etc.),
                              compute a sum by iterating through the elements of this field and adding
                              "weight" to the sum if the node matches the corresponding matchExpressions; the
                              node(s) with the highest sum are the most preferred.
                            items:
                              description: |-
                                An empty preferred scheduling term matches all objects with implicit weight 0
                                (i.e. it's a no-op). A null preferred scheduling term matches no objects (i.e. is also a no-op).
                              properties:
                                preference:
                                  description: A node selector term, associated with
                                    the corresponding weight.
                                  properties:
                                    matchExpressions:
                                      description: A list of node selector requirements
                                        by node's labels.
                                      items:
                                        description: |-
                                          A node selector requirement is a selector that contains values, a key, and an operator
                                          that relates the key and values.
                                        properties:
                                          key:
                                            description: The label key that the selector
                                              applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              Represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                            type: string
                                          values:
                                            description: |-
                                              An array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. If the operator is Gt or Lt, the values
                                              array must have a single element, which will be interpreted as an integer.
                                              This array is replaced during a strategic merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchFields:
                                      description: A list of node selector requirements
                                        by node's fields.
                                      items:
                                        description: |-
                                          A node selector requirement is a selector that contains values, a key, and an operator
                                          that relates the key and values.
                                        properties:
                                          key:
                                            description: The label key that the selector
                                              applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              Represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                            type: string
                                          values:
                                            description: |-
                                              An array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. If the operator is Gt or Lt, the values
                                              array must have a single element, which will be interpreted as an integer.
                                              This array is replaced during a strategic merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                  type: object
                                  x-kubernetes-map-type: atomic
                                weight:
                                  description: Weight associated with matching the
                                    corresponding nodeSelectorTerm, in the range 1-100.
                                  format: int32
                                  type: integer
                              required:
                              - preference
                              - weight
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          requiredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              If the affinity requirements specified by this field are not met at
                              scheduling time, the pod will not be scheduled onto the node.
                              If the affinity requirements specified by this field cease to be met
                              at some point during pod execution (e.g. due to an update), the system
                              may or may not try to eventually evict the pod from its node.
                            properties:
                              nodeSelectorTerms:
                                description: Required. A list of node selector terms.
                                  The terms are ORed.
                                items:
                                  description: |-
                                    A null or empty node selector term matches no objects. The requirements of
                                    them are ANDed.
                                    The TopologySelectorTerm type implements a subset of the NodeSelectorTerm.
                                  properties:
                                    matchExpressions:
                                      description: A list of node selector requirements
                                        by node's labels.
                                      items:
                                        description: |-
                                          A node selector requirement is a selector that contains values, a key, and an operator
                                          that relates the key and values.
                                        properties:
                                          key:
                                            description: The label key that the selector
                                              applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              Represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                            type: string
                                          values:
                                            description: |-
                                              An array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. If the operator is Gt or Lt, the values
                                              array must have a single element, which will be interpreted as an integer.
                                              This array is replaced during a strategic merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchFields:
                                      description: A list of node selector requirements
                                        by node's fields.
                                      items:
                                        description: |-
                                          A node selector requirement is a selector that contains values, a key, and an operator
                                          that relates the key and values.
                                        properties:
                                          key:
                                            description: The label key that the selector
                                              applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              Represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                            type: string
                                          values:
                                            description: |-
                                              An array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. If the operator is Gt or Lt, the values
                                              array must have a single element, which will be interpreted as an integer.
                                              This array is replaced during a strategic merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                  type: object
                                  x-kubernetes-map-type: atomic
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - nodeSelectorTerms
                            type: object
                            x-kubernetes-map-type: atomic
                        type: object
                      podAffinity:
                        description: Describes pod affinity scheduling rules (e.g.
                          co-locate this pod in the same node, zone, etc. as some
                          other pod(s)).
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              The scheduler will prefer to schedule pods to nodes that satisfy
                              the affinity expressions specified by this field, but it may choose
                              a node that violates one or more of the expressions. The node that is
                              most preferred is the one with the greatest sum of weights, i.e.
                              for each node that meets all of the scheduling requirements (resource
                              request, requiredDuringScheduling affinity expressions, etc.),
                              compute a sum by iterating through the elements of this field and adding
                              "weight" to the sum if the node has pods which matches the corresponding podAffinityTerm; the
                              node(s) with the highest sum are the most preferred.
                            items:
                              description: The weights of all of the matched WeightedPodAffinityTerm
                                fields are added per-node to find the most preferred
                                node(s)
                              properties:
                                podAffinityTerm:
                                  description: Required. A pod affinity term, associated
                                    with the corresponding weight.
                                  properties:
                                    labelSelector:
                                      description: |-
                                        A label query over a set of resources, in this case pods.
                                        If it's null, this PodAffinityTerm matches with no Pods.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  operator represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                                type: string
                                              values:
                                                description: |-
                                                  values is an array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. This array is replaced during a strategic
                                                  merge patch.
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          description: |-
                                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    matchLabelKeys:
                                      description: |-
                                        MatchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                        Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    mismatchLabelKeys:
                                      description: |-
                                        MismatchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                        Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    namespaceSelector:
                                      description: |-
                                        A label query over the set of namespaces that the term applies to.
                                        The term is applied to the union of the namespaces selected by this field
                                        and the ones listed in the namespaces field.
                                        null selector and null or empty namespaces list means "this pod's namespace".
                                        An empty selector ({}) matches all namespaces.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  operator represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                                type: string
                                              values:
                                                description: |-
                                                  values is an array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. This array is replaced during a strategic
                                                  merge patch.
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          description: |-
                                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    namespaces:
                                      description: |-
                                        namespaces specifies a static list of namespace names that the term applies to.
                                        The term is applied to the union of the namespaces listed in this field
                                        and the ones selected by namespaceSelector.
                                        null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    topologyKey:
                                      description: |-
                                        This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                        the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                        whose value of the label with key topologyKey matches that of any node on which any of the
                                        selected pods is running.
                                        Empty topologyKey is not allowed.
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                weight:
                                  description: |-
                                    weight associated with matching the corresponding podAffinityTerm,
                                    in the range 1-100.
                                  format: int32
                                  type: integer
                              required:
                              - podAffinityTerm
                              - weight
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          requiredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              If the affinity requirements specified by this field are not met at
                              scheduling time, the pod will not be scheduled onto the node.
                              If the affinity requirements specified by this field cease to be met
                              at some point during pod execution (e.g. due to a pod label update), the
                              system may or may not try to eventually evict the pod from its node.
                              When there are multiple elements, the lists of nodes corresponding to each
                              podAffinityTerm are intersected, i.e. all terms must be satisfied.
                            items:
                              description: |-
                                Defines a set of pods (namely those matching the labelSelector
                                relative to the given namespace(s)) that this pod should be
                                co-located (affinity) or not co-located (anti-affinity) with,
                                where co-located is defined as running on a node whose value of
                                the label with key <topologyKey> matches that of any node on which
                                a pod of the set of pods is running
                              properties:
                                labelSelector:
                                  description: |-
                                    A label query over a set of resources, in this case pods.
                                    If it's null, this PodAffinityTerm matches with no Pods.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: |-
                                          A label selector requirement is a selector that contains values, a key, and an operator that
                                          relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists and DoesNotExist.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: |-
                                        matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions, whose key field is "key", the
                                        operator is "In", and the values array contains only "value". The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                matchLabelKeys:
                                  description: |-
                                    MatchLabelKeys is a set of pod label keys to select which pods will
                                    be taken into consideration. The keys are used to lookup values from the
                                    incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                    to select the group of existing pods which pods will be taken into consideration
                                    for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                    pod labels will be ignored. The default value is empty.
                                    The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                    Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                mismatchLabelKeys:
                                  description: |-
                                    MismatchLabelKeys is a set of pod label keys to select which pods will
                                    be taken into consideration. The keys are used to lookup values from the
                                    incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                    to select the group of existing pods which pods will be taken into consideration
                                    for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                    pod labels will be ignored. The default value is empty.
                                    The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                    Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                namespaceSelector:
                                  description: |-
                                    A label query over the set of namespaces that the term applies to.
                                    The term is applied to the union of the namespaces selected by this field
                                    and the ones listed in the namespaces field.
                                    null selector and null or empty namespaces list means "this pod's namespace".
                                    An empty selector ({}) matches all namespaces.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: |-
                                          A label selector requirement is a selector that contains values, a key, and an operator that
                                          relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists and DoesNotExist.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: |-
                                        matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions, whose key field is "key", the
                                        operator is "In", and the values array contains only "value". The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                namespaces:
                                  description: |-
                                    namespaces specifies a static list of namespace names that the term applies to.
                                    The term is applied to the union of the namespaces listed in this field
                                    and the ones selected by namespaceSelector.
                                    null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                topologyKey:
                                  description: |-
                                    This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                    the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                    whose value of the label with key topologyKey matches that of any node on which any of the
                                    selected pods is running.
                                    Empty topologyKey is not allowed.
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                        type: object
                      podAntiAffinity:
                        description: Describes pod anti-affinity scheduling rules
                          (e.g. avoid putting this pod in the same node, zone, etc.
                          as some other pod(s)).
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              The scheduler will prefer to schedule pods to nodes that satisfy
                              the anti-affinity expressions specified by this field, but it may choose
                              a node that violates one or more of the expressions. The node that is
                              most preferred is the one with the greatest sum of weights, i.e.
                              for each node that meets all of the scheduling requirements (resource
                              request, requiredDuringScheduling anti-affinity expressions, etc.),
                              compute a sum by iterating through the elements of this field and subtracting
                              "weight" from the sum if the node has pods which matches the corresponding podAffinityTerm; the
                              node(s) with the highest sum are the most preferred.
                            items:
                              description: The weights of all of the matched WeightedPodAffinityTerm
                                fields are added per-node to find the most preferred
                                node(s)
                              properties:
                                podAffinityTerm:
                                  description: Required. A pod affinity term, associated
                                    with the corresponding weight.
                                  properties:
                                    labelSelector:
                                      description: |-
                                        A label query over a set of resources, in this case pods.
                                        If it's null, this PodAffinityTerm matches with no Pods.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  operator represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                                type: string
                                              values:
                                                description: |-
                                                  values is an array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. This array is replaced during a strategic
                                                  merge patch.
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          description: |-
                                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    matchLabelKeys:
                                      description: |-
                                        MatchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                        Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    mismatchLabelKeys:
                                      description: |-
                                        MismatchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                        Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    namespaceSelector:
                                      description: |-
                                        A label query over the set of namespaces that the term applies to.
                                        The term is applied to the union of the namespaces selected by this field
                                        and the ones listed in the namespaces field.
                                        null selector and null or empty namespaces list means "this pod's namespace".
                                        An empty selector ({}) matches all namespaces.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  operator represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                                type: string
                                              values:
                                                description: |-
                                                  values is an array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. This array is replaced during a strategic
                                                  merge patch.
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          description: |-
                                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    namespaces:
                                      description: |-
                                        namespaces specifies a static list of namespace names that the term applies to.
                                        The term is applied to the union of the namespaces listed in this field
                                        and the ones selected by namespaceSelector.
                                        null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    topologyKey:
                                      description: |-
                                        This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                        the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                        whose value of the label with key topologyKey matches that of any node on which any of the
                                        selected pods is running.
                                        Empty topologyKey is not allowed.
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                weight:
                                  description: |-
                                    weight associated with matching the corresponding podAffinityTerm,
                                    in the range 1-100.
                                  format: int32
                                  type: integer
                              required:
                              - podAffinityTerm
                              - weight
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          requiredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              If the anti-affinity requirements specified by this field are not met at
                              scheduling time, the pod will not be scheduled onto the node.
                              If the anti-affinity requirements specified by this field cease to be met
                              at some point during pod execution (e.g. due to a pod label update), the
                              system may or may not try to eventually evict the pod from its node.
                              When there are multiple elements, the lists of nodes corresponding to each
                              podAffinityTerm are intersected, i.e. all terms must be satisfied.
                            items:
                              description: |-
                                Defines a set of pods (namely those matching the labelSelector
                                relative to the given namespace(s)) that this pod should be
                                co-located (affinity) or not co-located (anti-affinity) with,
                                where co-located is defined as running on a node whose value of
                                the label with key <topologyKey> matches that of any node on which
                                a pod of the set of pods is running
                              properties:
                                labelSelector:
                                  description: |-
                                    A label query over a set of resources, in this case pods.
                                    If it's null, this PodAffinityTerm matches with no Pods.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: |-
                                          A label selector requirement is a selector that contains values, a key, and an operator that
                                          relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists and DoesNotExist.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: |-
                                        matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions, whose key field is "key", the
                                        operator is "In", and the values array contains only "value". The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                matchLabelKeys:
                                  description: |-
                                    MatchLabelKeys is a set of pod label keys to select which pods will
                                    be taken into consideration. The keys are used to lookup values from the
                                    incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                    to select the group of existing pods which pods will be taken into consideration
                                    for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                    pod labels will be ignored. The default value is empty.
                                    The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                    Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                mismatchLabelKeys:
                                  description: |-
                                    MismatchLabelKeys is a set of pod label keys to select which pods will
                                    be taken into consideration. The keys are used to lookup values from the
                                    incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                    to select the group of existing pods which pods will be taken into consideration
                                    for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                    pod labels will be ignored. The default value is empty.
                                    The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                    Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                namespaceSelector:
                                  description: |-
                                    A label query over the set of namespaces that the term applies to.
                                    The term is applied to the union of the namespaces selected by this field
                                    and the ones listed in the namespaces field.
                                    null selector and null or empty namespaces list means "this pod's namespace".
                                    An empty selector ({}) matches all namespaces.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: |-
                                          A label selector requirement is a selector that contains values, a key, and an operator that
                                          relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists and DoesNotExist.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: |-
                                        matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions, whose key field is "key", the
                                        operator is "In", and the values array contains only "value". The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                namespaces:
                                  description: |-
                                    namespaces specifies a static list of namespace names that the term applies to.
                                    The term is applied to the union of the namespaces listed in this field
                                    and the ones selected by namespaceSelector.
                                    null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                topologyKey:
                                  description: |-
                                    This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                    the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                    whose value of the label with key topologyKey matches that of any node on which any of the
                                    selected pods is running.
                                    Empty topologyKey is not allowed.
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                        type: object
                    type: object
                  annotations:
                    additionalProperties:
                      type: string
                    type: object
                  attestation:
                    description: |-
                      Attestation is the part "attestation" of the nodes' configuration. With it, nodes use the
                      machine's AMD SEV-SNP; without it, they are virtual.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  imagePullSecrets:
                    items:
                      description: |-
                        LocalObjectReference contains enough information to let you locate the
                        referenced object inside the same namespace.
                      properties:
                        name:
                          default: ""
                          description: |-
                            Name of the referent.
                            This field is effectively required, but due to backwards compatibility is
                            allowed to be empty. Instances of this type with an empty value here are
                            almost certainly wrong.
                            More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                          type: string
                      type: object
                      x-kubernetes-map-type: atomic
                    type: array
                  labels:
                    additionalProperties:
                      type: string
                    type: object
                  nodeSelector:
                    additionalProperties:
                      type: string
                    type: object
                  priorityClassName:
                    type: string
                  resources:
                    description: ResourceRequirements describes the compute resource
                      requirements.
                    properties:
                      claims:
                        description: |-
                          Claims lists the names of resources, defined in spec.resourceClaims,
                          that are used by this container.

                          This field depends on the
                          DynamicResourceAllocation feature gate.

                          This field is immutable. It can only be set for containers.
                        items:
                          description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                          properties:
                            name:
                              description: |-
                                Name must match the name of one entry in pod.spec.resourceClaims of
                                the Pod where this field is used. It makes that resource available
                                inside a container.
                              type: string
                            request:
                              description: |-
                                Request is the name chosen for a request in the referenced claim.
                                If empty, everything from the claim is made available, otherwise
                                only the result of this request.
                              type: string
                          required:
                          - name
                          type: object
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      limits:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        description: |-
                          Limits describes the maximum amount of compute resources allowed.
                          More info: https://kubernetes.io/docs/concepts/configuration/manage-resources-containers/
                        type: object
                      requests:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        description: |-
                          Requests describes the minimum amount of compute resources required.
                          If Requests is omitted for a container, it defaults to Limits if that is explicitly specified,
                          otherwise to an implementation-defined value. Requests cannot exceed Limits.
                          More info: https://kubernetes.io/docs/concepts/configuration/manage-resources-containers/
                        type: object
                    type: object
                  runtimeClassName:
                    description: RuntimeClassName selects confidential containers,
                      for example.
                    type: string
                  tolerations:
                    items:
                      description: |-
                        The pod this Toleration is attached to tolerates any taint that matches
                        the triple <key,value,effect> using the matching operator <operator>.
                      properties:
                        effect:
                          description: |-
                            Effect indicates the taint effect to match. Empty means match all taint effects.
                            When specified, allowed values are NoSchedule, PreferNoSchedule and NoExecute.
                          type: string
                        key:
                          description: |-
                            Key is the taint key that the toleration applies to. Empty means match all taint keys.
                            If the key is empty, operator must be Exists; this combination means to match all values and all keys.
                          type: string
                        operator:
                          description: |-
                            Operator represents a key's relationship to the value.
                            Valid operators are Exists, Equal, Lt, and Gt. Defaults to Equal.
                            Exists is equivalent to wildcard for value, so that a pod can
                            tolerate all taints of a particular category.
                            Lt and Gt perform numeric comparisons (requires feature gate TaintTolerationComparisonOperators).
                          type: string
                        tolerationSeconds:
                          description: |-
                            TolerationSeconds represents the period of time the toleration (which must be
                            of effect NoExecute, otherwise this field is ignored) tolerates the taint. By default,
                            it is not set, which means tolerate the taint forever (do not evict). Zero and
                            negative values will be treated as 0 (evict immediately) by the system.
                          format: int64
                          type: integer
                        value:
                          description: |-
                            Value is the taint value the toleration matches to.
                            If the operator is Exists, the value should be empty, otherwise just a regular string.
                          type: string
                      type: object
                    type: array
                type: object
              readers:
                description: |-
                  Readers is the number of read replicas: nodes that serve reads but never vote. The Service
                  NETWORK-readers leads to them.
                format: int32
                maximum: 16
                minimum: 0
                type: integer
              release:
                description: |-
                  Release is the name of a Release. A change is an upgrade: it replaces node by node. Empty
                  means the release that was current when the network was created.
                type: string
              restoreFrom:
                description: |-
                  RestoreFrom creates the network from a backup, or from the disks of a deleted network. It has no
                  effect on an existing network.
                properties:
                  acceptErased:
                    description: |-
                      AcceptErased allows a restore that brings erased data back, or ends the members' retention. You can set it
                      after the operator has refused the restore.
                    type: boolean
                  backup:
                    description: Backup is the name of a Backup in the same namespace.
                    type: string
                  retained:
                    description: |-
                      Retained is the name of a deleted network. Its disks must be in the same namespace. The new network
                      gets a copy of the longest ledger on them, and the disks stay.
                    maxLength: 40
                    minLength: 1
                    type: string
                  share:
                    type: string
                  target:
                    description: Target and Share are the address of a backup store
                      and the name of the backup in it.
                    properties:
                      credentials:
                        description: Credentials is a Secret in the same namespace
                          with the keys access-key and secret-key. Temporary keys
                          also need session-token.
                        properties:
                          name:
                            default: ""
                            description: |-
                              Name of the referent.
                              This field is effectively required, but due to backwards compatibility is
                              allowed to be empty. Instances of this type with an empty value here are
                              almost certainly wrong.
                              More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                            type: string
                        type: object
                        x-kubernetes-map-type: atomic
                      uri:
                        description: |-
                          URI is s3://BUCKET/PREFIX?endpoint=HOST&region=REGION or store:NAME, a store in the
                          operator's configuration. It contains no keys. Empty means store:default.
                        maxLength: 1000
                        type: string
                        x-kubernetes-validations:
                        - message: use s3://BUCKET/PREFIX or store:NAME
                          rule: self.startsWith('s3://') || self.startsWith('store:')
                        - message: 'an address with keys would be readable by everyone
                            who can read this resource: put them into a Secret, and
                            name it in credentials'
                          rule: '!self.contains(''@'')'
                        - message: name the Secret in the field credentials
                          rule: '!self.contains(''credentials='')'
                    type: object
                    x-kubernetes-validations:
                    - message: credentials are for addresses that begin with s3://
                      rule: '!has(self.credentials) || has(self.uri) && self.uri.startsWith(''s3://'')'
                type: object
                x-kubernetes-validations:
                - message: name one of backup (a Backup in this namespace), target
                    and share (a directory of a backup store), and retained (a deleted
                    network whose disks are in this namespace)
                  rule: '(has(self.backup) ? 1 : 0) + (has(self.share) ? 1 : 0) +
                    (has(self.retained) ? 1 : 0) == 1'
                - message: 'target is for share: the disks of a deleted network have
                    no address'
                  rule: '!has(self.retained) || !has(self.target)'
                - message: 'restoreFrom is for new networks: to replace the data of
                    this one, create an Operation of the kind restore'
                  rule: '(has(self.backup) ? has(oldSelf.backup) && self.backup ==
                    oldSelf.backup : !has(oldSelf.backup)) && (has(self.target) ?
                    has(oldSelf.target) && self.target == oldSelf.target : !has(oldSelf.target))
                    && (has(self.share) ? has(oldSelf.share) && self.share == oldSelf.share
                    : !has(oldSelf.share)) && (has(self.retained) ? has(oldSelf.retained)
                    && self.retained == oldSelf.retained : !has(oldSelf.retained))'
              running:
                default: true
                description: 'Running: false stops all nodes and keeps their disks.'
                type: boolean
              service:
                description: ServiceSpec describes the Service for the network's clients.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    type: object
                  host:
                    description: |-
                      Host is the name by which clients call the network at port 443 of a gateway that passes TLS through.
                      It becomes the network's endpoint once all nodes have it in their certificates.
                    maxLength: 253
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  loadBalancerClass:
                    type: string
                  loadBalancerSourceRanges:
                    items:
                      type: string
                    type: array
                  minReadySeconds:
                    description: |-
                      MinReadySeconds is how long a new node is in the Service before a running node leaves. Set it for
                      a load balancer that sends to pods directly, and needs time to register them.
                    format: int32
                    maximum: 480
                    minimum: 0
                    type: integer
                  names:
                    description: Names are further names and addresses in the certificates,
                      such as that of a load balancer.
                    items:
                      type: string
                    maxItems: 20
                    type: array
                  type:
                    default: ClusterIP
                    description: Service Type string describes ingress methods for
                      a service
                    enum:
                    - ClusterIP
                    - NodePort
                    - LoadBalancer
                    type: string
                type: object
              storage:
                description: StorageSpec describes the disk of each node.
                properties:
                  size:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Size of each disk. It can grow where the storage
                      class allows that.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  storageClass:
                    description: StorageClass is the name of the storage class; nil
                      means the cluster's default.
                    type: string
                type: object
              upgradeStrategy:
                default: Supervised
                description: |-
                  UpgradeStrategy: with Supervised, the operator member proposes to allow the new release and waits
                  for the votes of members. With Unsupervised, an upgrade fails unless they already allowed it.
                enum:
                - Supervised
                - Unsupervised
                type: string
              zones:
                description: |-
                  Zones are the values of the label topology.kubernetes.io/zone over which the nodes are
                  spread. Empty means all zones that the cluster has.
                items:
                  type: string
                maxItems: 9
                type: array
            required:
            - nodes
            type: object
            x-kubernetes-validations:
            - message: 'restoreFrom is for new networks: to replace the data of this
                one, create an Operation of the kind restore'
              rule: has(self.restoreFrom) == has(oldSelf.restoreFrom)
            - message: disks cannot shrink
              rule: '!has(oldSelf.storage) || !has(oldSelf.storage.size) || has(self.storage)
                && has(self.storage.size) && quantity(string(self.storage.size)).compareTo(quantity(string(oldSelf.storage.size)))
                >= 0'
            - message: 'the kind of a network never changes: create another network'
              rule: has(self.kind) == has(oldSelf.kind)
            - message: 'the type of a ledger never changes: create another network'
              rule: (has(self.ledger) && has(self.ledger.type) && self.ledger.type
                == 'Public') == (has(oldSelf.ledger) && has(oldSelf.ledger.type) &&
                oldSelf.ledger.type == 'Public')
            - message: 'only a ledger has the field ledger: set kind to ledger, or
                remove the field'
              rule: '!has(self.ledger) || has(self.kind)'
            - message: 'a ledger runs no other application: remove application or
                kind'
              rule: '!has(self.kind) || !has(self.application) || self.application
                == ''none'''
            - message: 'without a member''s encryptionKey, the operator would hold
                the only recovery share: keep the key, or set allowOperatorShare'
              rule: (has(self.allowOperatorShare) && self.allowOperatorShare) || (has(self.members)
                && self.members.exists(m, has(m.encryptionKey) && size(m.encryptionKey)
                > 0)) || !has(oldSelf.members) || !oldSelf.members.exists(m, has(m.encryptionKey)
                && size(m.encryptionKey) > 0)
          status:
            description: NetworkStatus is the observed state of a network.
            properties:
              certificatesNotAfter:
                description: CertificatesNotAfter is when the first certificate that
                  clients see expires.
                format: date-time
                type: string
              conditions:
                description: |-
                  Conditions are those of the management API, such as Available, Degraded, QuorumAtRisk and
                  WaitingForMembers.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              curve:
                description: Curve is the elliptic curve of the service's key.
                type: string
              endpoint:
                description: Endpoint is the host:port for clients.
                type: string
              fingerprint:
                description: 'Fingerprint is the SHA-256 of the service''s public
                  key, in hex: the value that people compare.'
                type: string
              incidents:
                description: Incidents are the last periods in which nodes were lost,
                  newest first.
                items:
                  description: |-
                    Incident is a period in which nodes of a network were lost, from the first loss until all were
                    replaced.
                  properties:
                    beganAt:
                      format: date-time
                      type: string
                    endedAt:
                      description: EndedAt is when the network had all nodes again.
                      format: date-time
                      type: string
                    message:
                      description: Message names the lost nodes and the causes.
                      type: string
                    record:
                      description: Record has the lost nodes and the repairs, as the
                        management API shows them.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                  required:
                  - beganAt
                  type: object
                type: array
              lastBackup:
                description: LastBackup is the name of the last backup in its store,
                  and LastBackupTime its time.
                type: string
              lastBackupTime:
                format: date-time
                type: string
              nodes:
                items:
                  description: NodeStatus is the observed state of a node.
                  properties:
                    health:
                      description: Health is Ok, NeedsReplacement or Unknown; Reason
                        says why it is not Ok.
                      type: string
                    nodeID:
                      type: string
                    ordinal:
                      format: int32
                      type: integer
                    pod:
                      type: string
                    reason:
                      type: string
                    release:
                      type: string
                    role:
                      description: Role is Primary, Backup, Reader, Learner, Pending,
                        Retired or None.
                      type: string
                    zone:
                      type: string
                  required:
                  - pod
                  type: object
                type: array
              observedGeneration:
                description: ObservedGeneration is the last generation that this status
                  takes into account.
                format: int64
                type: integer
              observedTime:
                description: ObservedTime is when the Kubernetes operator wrote this
                  status. It does so at least every five minutes.
                format: date-time
                type: string
              primary:
                description: Primary is the pod of the primary.
                type: string
              readersEndpoint:
                description: ReadersEndpoint is the host:port of the read replicas.
                type: string
              ready:
                description: Ready is the number of nodes that take part in consensus
                  and respond.
                format: int32
                type: integer
              readyReaders:
                description: ReadyReaders is the number of read replicas that serve
                  clients.
                format: int32
                type: integer
              reboot:
                description: |-
                  Reboot says what would happen if all nodes stopped now, whatever spec.afterReboot says. It is
                  missing unless the service is open.
                properties:
                  members:
                    description: Members are all members but operators. The list is
                      empty while none of them has a keeper.
                    items:
                      description: MemberStatus names a member, and says how its keeper
                        is.
                      properties:
                        hasKeeper:
                          description: HasKeeper is true if the member has set up
                            a keeper.
                          type: boolean
                        id:
                          type: string
                        keeperReady:
                          description: KeeperReady is true if this keeper is alive,
                            and would act or is acting.
                          type: boolean
                        name:
                          type: string
                        reason:
                          description: Reason says why no keeper acts for the member,
                            or what it is doing.
                          type: string
                      required:
                      - id
                      type: object
                    type: array
                  message:
                    type: string
                  outcome:
                    description: 'Outcome says what would open the service again:
                      SealedResume, Operator, Keepers or People.'
                    type: string
                required:
                - outcome
                type: object
              record:
                description: Record is the whole state of the reconciler, for itself.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              release:
                description: Release is the release that all nodes run.
                type: string
              serviceFingerprint:
                description: |-
                  ServiceFingerprint is the SHA-256 of the service's certificate, in hex, which a renewal changes.
                  Compare fingerprint instead. The ConfigMap NETWORK-service has the certificate.
                type: string
              state:
                description: 'State summarizes the network: Creating, Updating, Active,
                  Paused, Waiting, Deleting or Failed.'
                type: string
              waiting:
                description: Waiting says for whom a recovery waits. It is missing
                  at other times.
                properties:
                  for:
                    description: For is Votes, Shares or Successions.
                    type: string
                  members:
                    description: Members have not done their part yet.
                    items:
                      description: MemberStatus names a member, and says how its keeper
                        is.
                      properties:
                        hasKeeper:
                          description: HasKeeper is true if the member has set up
                            a keeper.
                          type: boolean
                        id:
                          type: string
                        keeperReady:
                          description: KeeperReady is true if this keeper is alive,
                            and would act or is acting.
                          type: boolean
                        name:
                          type: string
                        reason:
                          description: Reason says why no keeper acts for the member,
                            or what it is doing.
                          type: string
                      required:
                      - id
                      type: object
                    type: array
                  message:
                    type: string
                  people:
                    description: People is true if people have to act, and false while
                      keepers are expected to.
                    type: boolean
                  since:
                    format: date-time
                    type: string
                required:
                - for
                type: object
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the name of a network has at most 40 characters, because the names
            of its nodes begin with it
          rule: size(self.metadata.name) <= 40
        - message: 'the name of a network has lower-case letters, digits and hyphens,
            begins with a letter, and does not end with a hyphen: its Service has
            the same name'
          rule: self.metadata.name.matches('^[a-z]([a-z0-9-]*[a-z0-9])?$')
        - message: 'the name of a network cannot end with -primary: the Service for
            the primary of another network could have this name'
          rule: '!self.metadata.name.endsWith(''-primary'')'
        - message: 'the constitution cannot be changed here: its members change it
            with the proposal set_constitution'
          rule: '!has(oldSelf.status) || !has(oldSelf.status.serviceFingerprint) ||
            (has(self.spec.constitution) && has(oldSelf.spec.constitution) ? self.spec.constitution
            == oldSelf.spec.constitution : (!has(self.spec.constitution) || size(self.spec.constitution)
            == 0) && (!has(oldSelf.spec.constitution) || size(oldSelf.spec.constitution)
            == 0))'
        - message: 'the members cannot be changed here: members add and remove members
            with proposals (set_member, remove_member)'
          rule: '!has(oldSelf.status) || !has(oldSelf.status.serviceFingerprint) ||
            (has(self.spec.members) && has(oldSelf.spec.members) ? self.spec.members
            == oldSelf.spec.members : (!has(self.spec.members) || size(self.spec.members)
            == 0) && (!has(oldSelf.spec.members) || size(oldSelf.spec.members) ==
            0))'
        - message: 'the users of a ledger cannot be changed here: its administrators
            change them, or its members with the proposal set_ledger_user'
          rule: '!has(oldSelf.status) || !has(oldSelf.status.serviceFingerprint) ||
            ((has(self.spec.ledger) && has(self.spec.ledger.users) && size(self.spec.ledger.users)
            > 0) ? (has(oldSelf.spec.ledger) && has(oldSelf.spec.ledger.users) &&
            size(oldSelf.spec.ledger.users) > 0) && self.spec.ledger.users == oldSelf.spec.ledger.users
            : !(has(oldSelf.spec.ledger) && has(oldSelf.spec.ledger.users) && size(oldSelf.spec.ledger.users)
            > 0))'
        - message: 'only members turn sealed resume on or off, with the proposal set_sealed_resume:
            change afterReboot once status.reboot.outcome shows their decision'
          rule: '!has(oldSelf.status) || !has(oldSelf.status.serviceFingerprint) ||
            (has(self.spec.afterReboot) && self.spec.afterReboot == ''SealedResume'')
            == (has(oldSelf.spec.afterReboot) && oldSelf.spec.afterReboot == ''SealedResume'')
            || (has(oldSelf.status.reboot) && (has(self.spec.afterReboot) && self.spec.afterReboot
            == ''SealedResume'') == (oldSelf.status.reboot.outcome == ''SealedResume''))'
        - message: 'the curve of a network never changes: keep the one in status.curve,
            or create another network'
          rule: '!has(self.spec.curve) || (has(oldSelf.spec.curve) && self.spec.curve
            == oldSelf.spec.curve) || (has(oldSelf.status) && has(oldSelf.status.curve)
            && self.spec.curve == oldSelf.status.curve)'
    served: true
    storage: true
    subresources:
      scale:
        specReplicasPath: .spec.nodes
        statusReplicasPath: .status.ready
      status: {}
