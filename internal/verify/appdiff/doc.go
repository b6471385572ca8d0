// Package appdiff compares two JavaScript applications, from a bundle or a service: the properties
// of their endpoints, and their modules line by line.
//
// The package starts no goroutine.
package appdiff
