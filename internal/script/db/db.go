package db

import "embed"

const (
	// Specifier is the name by which applications import the module.
	Specifier = "synod:db"
	// Module is its name in a bundle.
	Module = "synod/db.js"
	// Version is what members see beside the module's digest. Raise it if a release changes the sources.
	Version = "1.3.0"
)

// Sources has the TypeScript files. The entry is src/main.ts.
//
//go:embed src/*.ts
var Sources embed.FS
