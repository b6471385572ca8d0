// Package resources keeps networks, their operations and their incidents as custom resources of
// Kubernetes (package v1alpha1). A [Store] is the store of the reconciler (package provision), and
// of the management API and the portal, in all their processes.
//
// A [Store] reads from a cache that watches the API server, and sees its own writes. It writes with
// optimistic concurrency.
//
// What always holds:
//
//   - A change and the operation that carries it out are one write: the annotation
//     [v1alpha1.AnnotationOperation] of the Network names the operation. So a network has at most one
//     running operation, and one backup beside it, whoever writes. The resource Operation is made afterwards from the
//     annotation, by the process that made the change or, if that has ended, by the controllers.
//   - No resource contains the keys of a backup store. They are in Secrets of the network's
//     namespace, and addresses name these. See address.go.
//   - What only counts up, such as sequence numbers, is kept in memory, and written rarely.
//
// The controllers (AddControllers) turn what people change with kubectl into the same operations:
// new, changed and deleted networks, Operations, Backups and ScheduledBackups.
//
// Goroutines: those of controller-runtime, and one that removes old operations.
//
// Reading order: store.go, id.go, address.go, network.go and ledger.go (Network to model and back), status.go,
// claim.go, write.go, operation.go, incident.go; then controllers.go, intake.go, backup.go,
// schedule.go, default_backup.go, restored.go; owners.go.
package resources
