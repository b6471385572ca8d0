// Package redact keeps secrets out of logs and error messages.
//
// A struct that holds a private key, a ledger secret, a token or a password embeds Struct. A test
// of the whole repository (TestSecretsAreRedacted) names structs that do not.
package redact
