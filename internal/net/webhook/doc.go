// Package webhook posts one signed message to a receiver. Its headers are those of Standard Webhooks, so existing
// libraries verify the signature. Callers choose the connection, and what to do after a failure.
//
// A webhook's URL can be a secret, so no error has it. The package starts no goroutine.
package webhook
