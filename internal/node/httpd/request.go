package httpd

import (
	"strings"

	"synod/app"
)

// request converts a complete head b to a request. All texts share one string with the
// whole head. scratch is a buffer for reuse. b stays unchanged, because the error response
// for a malformed body shows it. Names are converted to lower case. If a name occurs
// several times, the first field is kept, as in CCF.
func (h *head) request(b, scratch []byte) (*app.Request, []byte) {
	from := h.target
	scratch = append(scratch[:0], b[from:h.pos]...)
	for _, f := range h.fields {
		for i := f.name - from; i < f.nameEnd-from; i++ {
			scratch[i] = toLower(scratch[i])
		}
	}
	text := string(scratch)
	r := &app.Request{Method: methods[h.method], Header: make(app.Header, 0, len(h.fields))}
	r.URL, r.Path, r.Query = splitTarget(text[:h.targetEnd-from])
	for _, f := range h.fields {
		name := text[f.name-from : f.nameEnd-from]
		if !r.Header.Has(name) {
			r.Header = append(r.Header, app.Field{Name: name, Value: text[f.value-from : f.valueEnd-from]})
		}
	}
	if host := authority(text[:h.targetEnd-from]); host != "" {
		r.Header.Set("host", host) // the Host header is ignored in this case (RFC 9112 §3.2.2)
	}
	return r, scratch
}

// requestLine returns a request with only the method and the target of a refused head, or nil if they are not known.
func (h *head) requestLine(b []byte) *app.Request {
	if h.targetEnd == 0 {
		return nil
	}
	return bareRequest(methods[h.method], string(b[h.target:h.targetEnd]))
}

func bareRequest(method, target string) *app.Request {
	r := &app.Request{Method: method}
	r.URL, r.Path, r.Query = splitTarget(target)
	return r
}

// authority returns the host and port of an absolute target, or "".
func authority(target string) string {
	if target[0] == '/' {
		return ""
	}
	_, rest, _ := strings.Cut(target, "://")
	if i := strings.IndexAny(rest, "/?#"); i >= 0 {
		rest = rest[:i]
	}
	return rest[strings.LastIndexByte(rest, '@')+1:]
}

// splitTarget removes the fragment and splits the rest at the "?". Of an absolute target,
// it uses only the part after the authority (RFC 9112 §3.2.2).
func splitTarget(target string) (url, path, query string) {
	url, _, _ = strings.Cut(target, "#")
	if url != "" && url[0] != '/' {
		if _, rest, ok := strings.Cut(url, "://"); ok {
			url = "/"
			if i := strings.IndexAny(rest, "/?"); i >= 0 {
				url = "/" + strings.TrimPrefix(rest[i:], "/")
			}
		}
	}
	path, query, _ = strings.Cut(url, "?")
	return url, path, query
}
