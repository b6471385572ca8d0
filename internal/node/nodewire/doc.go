// Package nodewire has the JSON responses of the endpoints under /node. A node writes them, its
// OpenAPI document is made from them, and the command line and the managed service read them.
// It does no I/O itself, and imports no code of a running node.
//
// Invariants:
//
//   - The name of a type is the name of its schema in /node/api, unless it has a method OpenAPIName.
//   - Fields are in the order of their JSON names, as CCF writes them. RequestCounts, Process and
//     the types of the list of ledger files keep the order in which they were released.
//   - Callers also decode the responses of the last release with these types. So a field never
//     changes its JSON type, and a new one is a pointer if its zero value would mislead them.
package nodewire
