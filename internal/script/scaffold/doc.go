// Package scaffold creates the first files of an application, in TypeScript or in Go. The
// new application builds, runs and passes its tests without changes.
//
// Reading order: scaffold.go, templates, clone.go.
package scaffold
