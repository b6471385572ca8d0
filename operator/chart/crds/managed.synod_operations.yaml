---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: operations.managed.synod
spec:
  group: managed.synod
  names:
    categories:
    - synod
    kind: Operation
    listKind: OperationList
    plural: operations
    shortNames:
    - sop
    singular: operation
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.network
      name: Network
      type: string
    - jsonPath: .spec.kind
      name: Kind
      type: string
    - jsonPath: .status.state
      name: State
      type: string
    - jsonPath: .status.step
      name: Step
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          Operation is work on a network that takes time, such as an upgrade, a recovery or the
          replacement of a node. The Kubernetes operator and the management API create operations; kubectl synod does
          too. Its name is the operation's ID.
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
            description: OperationSpec says what to do.
            properties:
              cancel:
                description: Cancel asks the Kubernetes operator to cancel the operation.
                type: boolean
              input:
                description: Input depends on the kind. It contains no secrets.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              kind:
                description: Kind is one of the kinds of the management API.
                enum:
                - create
                - update
                - delete
                - backup
                - restore
                - upgrade
                - renew
                - recover
                - rehearse
                - replace
                type: string
              network:
                description: Network is the name of a Network in the same namespace.
                maxLength: 253
                type: string
              requestID:
                type: string
              requestedBy:
                description: RequestedBy names the user, and RequestID the request
                  of the management API.
                type: string
            required:
            - kind
            - network
            type: object
            x-kubernetes-validations:
            - message: 'an operation cannot be changed: cancel it (spec.cancel), and
                create another one'
              rule: self.network == oldSelf.network && self.kind == oldSelf.kind
            - message: 'a canceled operation cannot be continued: create another one'
              rule: '!has(oldSelf.cancel) || !oldSelf.cancel || has(self.cancel) &&
                self.cancel'
          status:
            description: OperationStatus is the progress of an operation.
            properties:
              after:
                description: |-
                  After is the state of the Network that readers of an ended operation must have seen: its
                  resourceVersion, or "gone" and its UID.
                type: string
              endedAt:
                format: date-time
                type: string
              last:
                description: 'Last has the last state of a deleted network: a restore
                  under its name begins with it.'
                type: object
                x-kubernetes-preserve-unknown-fields: true
              message:
                type: string
              record:
                description: Record has all steps, the result and the error, as the
                  management API shows them.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              state:
                description: State is Accepted, Running, Deleting, Succeeded, Failed
                  or Canceled.
                type: string
              step:
                description: Step is what it does now, and Message why it waits or
                  failed.
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
