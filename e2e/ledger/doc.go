// Package ledger tests synod-ledger with the unmodified SDKs of Azure Confidential Ledger: those
// for Python (stable and preview), JavaScript and Java. `make ledger-sdks` installs them.
//
// Each SDK has a program that calls all of its operations: on the primary and on a follower, by
// certificate and by token. Its arguments are the addresses of the identity service and of the
// nodes. Another story of each appends one entry while the commit stalls: it gets a node and a collection.
// For JavaScript and Java, a first argument names the story: all or stall. The working directory has these files:
//
//	ca.pem                    the CA of the identity service, which knows the ledger "audit"
//	admin.pem, admin.token    a certificate with its key, and a token, of administrators
//	guest.pem, guest.token    the same of callers who are not users
//	guest.pem.id, guest.token.id    their user IDs
//	collections.txt           collections that exist, more than a page
//
// No program may reach Azure. So each names the identity service, and none has Azure's library of
// credentials, which would ask a metadata address.
//
// The package also runs syslog-ng, which `make needs` unpacks, with the configuration in docs/ledger/import.md.
// It does the same with Fluent Bit, if fluent-bit is on the PATH.
package ledger
