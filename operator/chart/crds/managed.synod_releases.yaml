---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: releases.managed.synod
spec:
  group: managed.synod
  names:
    categories:
    - synod
    kind: Release
    listKind: ReleaseList
    plural: releases
    singular: release
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.image
      name: Image
      type: string
    - jsonPath: .spec.current
      name: Current
      type: boolean
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Release is a version of the binary that nodes run, for all namespaces.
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
            description: ReleaseSpec says what to run, and what its nodes prove.
            properties:
              allow:
                description: |-
                  Allow is the code that members allow, if the nodes run on AMD SEV-SNP: the release's policy
                  file has it.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              architecture:
                default: amd64
                description: |-
                  Architecture is the CPU architecture that HostData is for. Nodes run only on machines with
                  this value of the label kubernetes.io/arch.
                enum:
                - amd64
                - arm64
                type: string
              current:
                description: 'Current: new networks run this release. If several are
                  current, the newest counts.'
                type: boolean
              hostData:
                description: |-
                  HostData is the SHA-256 of the binary synod-node in the image, in hex: members allow nodes
                  with it to join. The release's policy file names it.
                pattern: ^[0-9a-f]{64}$
                type: string
              image:
                description: Image of synod-node. Name it by digest, so that its content
                  cannot change.
                type: string
              initdata:
                description: |-
                  Initdata is the text of the release's file synod-VERSION-initdata.toml, for nodes in Kata
                  Containers on AMD SEV-SNP. Its SHA-256 is their host data, which Allow must name.
                maxLength: 65536
                type: string
              ledger:
                description: Ledger is what networks of the kind ledger run instead.
                  Without it, they cannot use this release.
                properties:
                  allow:
                    description: Allow is the code that members allow, if the nodes
                      run on AMD SEV-SNP.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  hostData:
                    description: HostData is the SHA-256 of the binary synod-ledger
                      in the image, in hex.
                    pattern: ^[0-9a-f]{64}$
                    type: string
                  image:
                    description: Image of synod-ledger. Name it by digest, so that
                      its content cannot change.
                    minLength: 1
                    type: string
                  initdata:
                    description: Initdata is the text of the release's file synod-ledger-VERSION-initdata.toml.
                    maxLength: 65536
                    type: string
                required:
                - hostData
                - image
                type: object
                x-kubernetes-validations:
                - message: 'a release never changes: create another one'
                  rule: self.image == oldSelf.image && self.hostData == oldSelf.hostData
                    && has(self.initdata) == has(oldSelf.initdata) && (!has(self.initdata)
                    || self.initdata == oldSelf.initdata)
                - message: 'initdata allows an image by its digest: write the image
                    as NAME@sha256:DIGEST'
                  rule: '!has(self.initdata) || self.image.contains(''@sha256:'')'
            required:
            - hostData
            - image
            type: object
            x-kubernetes-validations:
            - message: 'a release never changes: create another one'
              rule: self.image == oldSelf.image && self.hostData == oldSelf.hostData
                && self.architecture == oldSelf.architecture
            - message: 'the initdata of a release never changes: create another release'
              rule: has(self.initdata) == has(oldSelf.initdata) && (!has(self.initdata)
                || self.initdata == oldSelf.initdata)
            - message: 'initdata allows an image by its digest: write the image as
                NAME@sha256:DIGEST'
              rule: '!has(self.initdata) || self.image.contains(''@sha256:'')'
            - message: 'a release never changes: create another one'
              rule: has(self.ledger) == has(oldSelf.ledger)
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources: {}
