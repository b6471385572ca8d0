//go:build !unix

package socket

import (
	"math"
	"net"
)

// Unread returns false, because this platform does not tell.
func Unread(net.Conn) bool { return false }

// FilesMax returns a large number, because this platform has no limit.
func FilesMax() int { return math.MaxInt32 }
