// Package net has the network code that clients and nodes share: HTTP over TLS for all clients
// (transport), the TCP connection below a node's TLS (socket), and help for local proxies (forward).
package net
