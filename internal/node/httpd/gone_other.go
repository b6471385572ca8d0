//go:build !linux

package httpd

import "net"

// gone returns false, because this platform does not report it. Every request gets a response.
func gone(*net.TCPConn) bool { return false }

func wasReset(*net.TCPConn) bool { return false }
