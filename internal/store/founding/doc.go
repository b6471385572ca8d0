// Package founding has the founding statement of a service: what the first node of a start,
// a recovery or a resume says about the keys that it made and the ledger that it read.
//
// The node's hardware signs the statement's digest. So a member who accepts the node's code
// can believe the statement, whoever chose the ledger and the configuration. Virtual
// evidence proves nothing. docs/reference/formats/founding.md has the format.
//
// The package also has the record of the nodes that have had the service's key since.
//
// Reading order: statement.go, table.go, groups.go, access.go, cache.go, check.go, anchor.go, loss.go, watch.go, requests.go, record.go.
package founding
