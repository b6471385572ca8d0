package backupstore

import (
	"io"
	"net/http"
	"sync"
)

// apart separates the attempts of one upload. If a store responds early, the HTTP transport may
// still read the body while the S3 client already sends the same file again. The second attempt
// would then miss these bytes.
type apart struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (a apart) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil || r.Body == http.NoBody {
		return a.next.RoundTrip(r)
	}
	body := &upload{from: r.Body}
	own := r.WithContext(r.Context())
	own.Body = body
	resp, err := a.next.RoundTrip(own)
	if err != nil {
		body.end()
		return nil, err
	}
	resp.Body = &response{resp.Body, body}
	return resp, nil
}

// upload is the body of a request. It ends when the request has got its response.
type upload struct {
	mu   sync.Mutex
	from io.ReadCloser // guarded by mu; nil once it has ended
}

func (u *upload) Read(b []byte) (int, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.from == nil {
		return 0, io.EOF
	}
	return u.from.Read(b)
}

func (u *upload) Close() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.from == nil {
		return nil
	}
	return u.from.Close()
}

// end waits for the current read, and prevents further ones.
func (u *upload) end() {
	u.mu.Lock()
	u.from = nil
	u.mu.Unlock()
}

// response is the body of a response. Closing it ends the upload.
type response struct {
	io.ReadCloser
	to *upload
}

func (a *response) Close() error {
	defer a.to.end()
	return a.ReadCloser.Close()
}
