---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: scheduledbackups.managed.synod
spec:
  group: managed.synod
  names:
    categories:
    - synod
    kind: ScheduledBackup
    listKind: ScheduledBackupList
    plural: scheduledbackups
    singular: scheduledbackup
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.network
      name: Network
      type: string
    - jsonPath: .spec.schedule
      name: Schedule
      type: string
    - jsonPath: .status.lastTime
      name: Last
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: ScheduledBackup makes backups of a network regularly.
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
            description: ScheduledBackupSpec says when to back up what.
            properties:
              keep:
                description: Keep is the number of this schedule's backups to keep,
                  in the store too. 0 keeps all.
                format: int32
                minimum: 0
                type: integer
              network:
                description: Network is the name of a Network in the same namespace.
                type: string
              schedule:
                description: Schedule is a cron expression with five fields, in UTC.
                maxLength: 100
                type: string
              suspend:
                description: 'Suspend: no backups are made while it is true.'
                type: boolean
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
            - schedule
            type: object
          status:
            description: ScheduledBackupStatus is the state of a schedule.
            properties:
              lastTime:
                format: date-time
                type: string
              message:
                description: Message says why the last backup could not start, or
                  why the schedule is not valid.
                type: string
              nextTime:
                format: date-time
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the name of a schedule has at most 50 characters, because the names
            of its backups begin with it
          rule: size(self.metadata.name) <= 50
    served: true
    storage: true
    subresources:
      status: {}
