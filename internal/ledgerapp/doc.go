// Package ledgerapp is the application of synod-ledger: an append-only store with the API of Azure
// Confidential Ledger (docs/ledger/api.md). Of the node, it uses only the public package app.
//
// Invariants: an entry is one transaction, whose claims digest proves its collection, contents, writer, time
// and tags. Time runs backwards only at an administrator's reset, and never into a period that a manifest has closed.
// Memory has only the newest entry of each collection; lists and receipts come from the ledger's files.
// Appends conflict only if they have the same source, or when a new second begins.
//
// The package starts no goroutine.
//
// Reading order: routes.go, record.go, append.go, metadata.go, clock.go, read.go; list.go, query.go, search.go,
// manifest.go, reset.go, horizon.go, gone.go; access.go, users.go, roles.go, ended.go; protocol.go, body.go, dropped.go, paging.go; batch.go, unpack.go,
// lines.go, packed.go; metrics.go, service.go.
package ledgerapp
