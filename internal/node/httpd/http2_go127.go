//go:build go1.27 && !http2legacy

package httpd

import "net/http"

// sessionConfig returns the BaseConfig of a session. Since Go 1.27, the library serves the session on a copy of a
// BaseConfig, which goAway cannot reach. Without one, the library uses the server that ConfigureServer has got.
func sessionConfig(*http.Server) *http.Server { return nil }

// liftHeaderCount leaves the count of headers to the interface's own limit. Since Go 1.27, the library refuses more
// than 500 with a page of HTML, whatever that limit is. MaxHeaderBytes still bounds the memory of a head.
func liftHeaderCount(base *http.Server) { base.MaxHeaderValueCount = base.MaxHeaderBytes }
