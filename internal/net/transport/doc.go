// Package transport makes the HTTP transports of all Synod clients. They support HTTP/2 and
// HTTP/1.1 over TLS, because each interface of a node supports only one of the two.
// A client that trusts a service certificate gets its TLS configuration from [Pinned].
// One that has yet to verify a node gets it from [UnverifiedNode].
// Connections that leave a service go through the proxy of the environment: see [Dialer].
package transport
