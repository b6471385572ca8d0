// Package socket reads and writes the TCP connection below TLS, for a node's clients and peers.
//
// Go's sockets never block, but package net announces each read and write to the scheduler as a call
// that may. So the scheduler's monitor thread wakes up every 20 µs, and hands the CPU to another
// thread when the kernel prefers the receiver for a moment. This package makes the same system calls
// without the announcement. Waiting, deadlines and Close remain those of package net.
//
// It also asks the system what package net does not tell: unread bytes, and the limit of descriptors.
package socket
