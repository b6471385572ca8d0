// Package credentials creates, reads and renews the credentials of a managed server: its own
// certificate authority, the constrained root for browsers, its server certificates, and the static token
// of its administrator.
//
// It starts no goroutine, and may be used from several.
package credentials
