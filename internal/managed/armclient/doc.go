// Package armclient calls a management API in the manner of Azure Resource
// Manager: requests by resource ID, error bodies, pages, and operations that
// continue after the response.
//
// What it is not: it keeps no state, and does not retry changes. The types of resources are in
// package api. It trusts only a server with a certificate from the given authority.
//
// Reading order: client.go, trust.go, operation.go.
package armclient
