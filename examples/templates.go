package examples

import "embed"

// Files has the kit, the npm packages' versions, and a directory for each template. The list names
// the parts of these directories, so that no installed package or build output is embedded.
//
//go:embed kit package.json package-lock.json
//go:embed shared-risk/README.md shared-risk/app.json shared-risk/tsconfig.json shared-risk/src shared-risk/web shared-risk/constitution shared-risk/samples
//go:embed four-eyes/README.md four-eyes/app.json four-eyes/tsconfig.json four-eyes/src four-eyes/web four-eyes/constitution
//go:embed registry/README.md registry/app.json registry/tsconfig.json registry/src registry/web registry/constitution registry/verify.py
//go:embed invoices/README.md invoices/app.json invoices/src
//go:embed key-broker/README.md key-broker/app.json key-broker/workload.mjs key-broker/src key-broker/constitution
var Files embed.FS
