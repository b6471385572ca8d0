---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: backups.managed.synod
spec:
  group: managed.synod
  names:
    categories:
    - synod
    kind: Backup
    listKind: BackupList
    plural: backups
    shortNames:
    - sbackup
    singular: backup
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.network
      name: Network
      type: string
    - jsonPath: .status.state
      name: State
      type: string
    - jsonPath: .status.bytes
      name: Bytes
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          Backup is one backup of a network. Creating it makes the backup. Deleting it leaves the files in
          the backup store.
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
            description: BackupSpec says what to back up.
            properties:
              network:
                description: Network is the name of a Network in the same namespace.
                type: string
              target:
                description: Target is the backup store; nil means that of the network's
                  backup policy.
                properties:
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
            required:
            - network
            type: object
          status:
            description: BackupStatus is the state of a backup.
            properties:
              bytes:
                format: int64
                type: integer
              completedAt:
                format: date-time
                type: string
              message:
                description: Message says why it failed, or what was copied.
                type: string
              operation:
                description: Operation is the name of the Operation that makes it.
                type: string
              seqno:
                description: Seqno is the last transaction in it.
                format: int64
                type: integer
              share:
                type: string
              state:
                description: State is Pending, Running, Succeeded or Failed.
                type: string
              target:
                description: Target is the store of the backup, and Share its name
                  there.
                properties:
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
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'a backup cannot be changed: create another one'
          rule: self.spec == oldSelf.spec
    served: true
    storage: true
    subresources:
      status: {}
