package forward

import (
	"bytes"
	"io"
	"net/http"
)

// bufferedMax is the size of the largest body that BufferBody reads, in bytes.
const bufferedMax = 16 << 20

// BufferBody reads the body of a proxy's outgoing request into memory. An HTTP/1 server closes the
// body when the response begins. If the transport has not read it to the end by then, it aborts
// the response, although the request has had its effect.
//
// A body of unknown or great length stays a stream.
func BufferBody(out *http.Request) {
	if out.ContentLength <= 0 || out.ContentLength > bufferedMax {
		return
	}
	body, _ := io.ReadAll(out.Body) // a body that is shorter than ContentLength fails the request
	out.Body = io.NopCloser(bytes.NewReader(body))
}
