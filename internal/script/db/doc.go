// Package db has the module synod:db, which gives JavaScript applications tables, indexes, sums and jobs.
//
// The module runs in the application's bundle, on ccf.kv and on the helpers of package rows. No node links this
// package. The sources are in
// src, the public types in examples/kit/types/synod-db.d.ts, and the stored format is in
// docs/reference/db.md. Package bundle compiles the sources. Read state.ts and write.ts first.
package db
