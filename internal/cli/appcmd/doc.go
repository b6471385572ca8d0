// Package appcmd has synod app, which builds, tests, compares, deploys and rolls back JavaScript
// applications.
//
// The package starts no goroutine.
package appcmd
