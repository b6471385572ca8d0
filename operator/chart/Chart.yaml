apiVersion: v2
name: synod
description: Synod networks on Kubernetes. The operator, its management API and its portal; or one party's seat
type: application
# The release replaces both: see internal/chart. Here they stand for the binaries of make images.
version: 0.0.0-dev
appVersion: dev
kubeVersion: ">=1.30.0-0"
keywords: [synod, ccf, ledger, confidential-computing]
annotations:
  managed.synod/values-id: source
  managed.synod/node-digests: ""
  managed.synod/ledger-digests: ""
