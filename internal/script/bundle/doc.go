// Package bundle converts the directory of a JavaScript or TypeScript application to the JSON
// object for the set_js_app action. It has the metadata (the content of app.json) and the
// modules (every source file by name). If the application uses TypeScript, npm packages or
// imports without extension, esbuild bundles it. Otherwise it is packed unchanged.
//
// The package finds faults before members vote. It checks the form of app.json, that each
// endpoint's module exists and exports its function, and that every import resolves. It
// warns about calls of functions that no node has. It does not check types (use tsc
// --noEmit), and does not run the application.
//
// This is the only package that imports esbuild. It starts no goroutine of its own, keeps
// no state and is safe for concurrent use.
//
// Reading order: bundle.go, manifest.go, build.go, source.go, git.go, calls.go, review.go, fault.go.
package bundle
