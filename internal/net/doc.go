// Package net has the network code that clients and nodes share: HTTP over TLS for all clients
// (transport), and the TCP connection below a node's TLS (socket).
package net
