package transport

import (
	"errors"
	"net"
	"net/url"
)

// IsNetworkError reports whether a request has failed on its way, and not by a response of the server.
func IsNetworkError(err error) bool {
	return errors.As(err, new(*net.OpError)) || errors.As(err, new(*net.DNSError)) || errors.As(err, new(*url.Error))
}
