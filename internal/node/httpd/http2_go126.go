//go:build !go1.27 || http2legacy

package httpd

import "net/http"

// sessionConfig returns the BaseConfig of a session. Before Go 1.27, the library reads the limits and the log only from there.
func sessionConfig(base *http.Server) *http.Server { return base }

// liftHeaderCount does nothing, because the library does not count headers before Go 1.27.
func liftHeaderCount(*http.Server) {}
