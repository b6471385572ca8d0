// Package rows does the work that synod:db has for each row of a table: it computes keys and shares, stores
// envelopes with their entries in indexes and sums, reads pages, and runs the inner loop of a table's job.
// A share is what one row adds to one index or sum. docs/reference/db.md has the stored format.
//
// The package keeps no state, and decides nothing about a table's state: that is the module's part, on which
// members vote. It takes only usual rows. If a row needs a judgement, because it is invalid, a duplicate or of
// other code, a function says so, and has changed nothing for that row. The module then takes the row itself.
//
// Scripts call it as ccf.rows1 (package js), with any arguments. Bundles stay in services for years, so what
// these functions store and return never changes. Other behaviour needs a ccf.rows2.
//
// Reading order: table.go, envelope.go, fields.go, write.go, sums.go, page.go, visit.go.
package rows
