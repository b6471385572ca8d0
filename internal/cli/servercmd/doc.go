// Package servercmd has synod server, which runs a managed service, and the subcommands that work
// on its data directory. It builds only on Linux, without the tag nonodes.
//
// The package starts no goroutine.
package servercmd
