// Package model holds the data of the managed service: networks, operations, incidents,
// backups, roles and the audit log, and the store that keeps them in one SQLite file. The state
// of alerts, notifications and votes is there too, each as a [Document].
//
// It serves no requests and starts no nodes. Package azure writes what users want, package
// provision writes what it observes and how operations end, and portal reads both.
//
// What always holds:
//
//   - A network has at most one running operation. A delete ends any other operation; a
//     recovery ends every other operation but a delete and a restore that replaces nodes.
//   - A change that a client requests is stored together with its operation and its audit
//     entry, or not at all.
//   - The end of an operation is written once and never changes.
//   - Data that may hold a client's secret (storage URIs with their tokens) is encrypted in
//     the store, and appears in no log, error or response.
//   - Names are compared without regard to case, and keep the case in which they were first
//     written.
//
// Begin with network.go and operation.go for the types, then store.go.
package model
