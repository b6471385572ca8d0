// Package azure serves the management API. It has the form of Azure Resource Manager (ARM), so
// that Azure's SDKs and tools can use it; the resource type is
// Microsoft.ConfidentialLedger/managedCCFs and, in ledger.go, of Microsoft.ConfidentialLedger/ledgers.
// The package also has the authentication of callers
// and the identity service.
//
// A write stores the desired state of a network together with an operation (package model).
// Package provision does the work and stores the status, from which reads are served. This
// package never connects to a node.
//
// Begin with route.go for the operations, then server.go for the path of a request.
package azure
