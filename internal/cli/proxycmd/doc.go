// Package proxycmd has the command synod proxy: package client's checks for any HTTP client on this machine.
//
// Reading order: proxy.go, state.go, start.go, handler.go, failure.go.
package proxycmd
