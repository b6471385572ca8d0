package proxycmd

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"synod"
	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/net/forward"
)

// Headers that the proxy reads or sets.
const (
	headerTxID        = "X-Ms-Ccf-Transaction-Id"
	headerCOSEReceipt = "X-Synod-Cose-Receipt"
	headerJSONReceipt = "X-Synod-Receipt"
	headerClaims      = "X-Synod-Claims-Digest"
	headerStage       = "X-Synod-Stage"
	headerSigned      = "X-Synod-Cose-Header"
	headerRequestKey  = "X-Synod-Request-Key"
)

const eventStream = "text/event-stream"

// handler forwards requests to one service.
type handler struct {
	env     *command.Env
	service *client.Service
	at      net.Addr
	state   string // name of the file
	accept  string // see acceptCommand
	// starting is why service is not set yet, or nil.
	starting atomic.Pointer[error]

	mu     sync.Mutex
	warned string // the last warning; guarded by mu
}

func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// The client compares the node's header, which may have a key that the caller has never seen.
	if key := r.Header.Get("Idempotency-Key"); key != "" {
		w.Header().Set(headerRequestKey, key)
	}
	if !forward.Addressed(r, h.at) || fromPage(r.Header) {
		forward.Refuse(w, http.StatusForbidden, synod.CodeAuthorizationFailed,
			fmt.Sprintf("The proxy has your credentials, so it serves no web page. Programs use http://%s, without Origin and Referer.", h.at))
		return
	}
	reason := h.starting.Load()
	if reason != nil {
		h.fail(w, *reason)
		return
	}
	// The whole body comes first: a retry needs it again, and half of one must not be sent.
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, client.DefaultBodyMax))
	if errors.As(err, new(*http.MaxBytesError)) {
		forward.Refuse(w, http.StatusRequestEntityTooLarge, synod.CodeRequestBodyTooLarge, fmt.Sprintf("The body has more than %d bytes.", client.DefaultBodyMax))
		return
	}
	if err != nil {
		h.fail(w, fmt.Errorf("read the body: %w", err))
		return
	}
	// Browsers share cookies between the ports of a host.
	header := endToEnd(r.Header, "Cookie", "Expect", "X-Synod-Wait", headerSigned)
	request := client.Request{Method: r.Method, Path: r.URL.RequestURI(), Header: header, Body: body}
	if r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), eventStream) && h.stream(w, r, request) {
		return
	}
	h.call(w, r, request)
}

// fromPage reports whether a web page has caused a request. One for an image or a link has no Origin.
func fromPage(h http.Header) bool {
	site := h.Get("Sec-Fetch-Site")
	return h["Origin"] != nil || h["Referer"] != nil || site != "" && site != "none"
}

// endToEnd returns a header without the fields of one connection, and without some others.
func endToEnd(h http.Header, others ...string) http.Header {
	out := h.Clone()
	others = append(others, "Connection", "Content-Length", "Keep-Alive", "Proxy-Authenticate", "Proxy-Authorization", "Proxy-Connection", "Te", "Trailer", "Transfer-Encoding", "Upgrade")
	for _, name := range append(others, strings.Split(strings.Join(h.Values("Connection"), ","), ",")...) {
		out.Del(strings.TrimSpace(name))
	}
	return out
}

// copyHeader passes on the header of a node's response, without what only the proxy may say, and
// without what lets web pages read it.
func copyHeader(w http.ResponseWriter, from http.Header) {
	h := endToEnd(from, headerCOSEReceipt, headerJSONReceipt, headerClaims, headerStage, headerRequestKey, "X-Synod-Consistency-Proof")
	maps.DeleteFunc(h, func(name string, _ []string) bool { return strings.HasPrefix(name, "Access-Control-") })
	forward.Confine(h)
	maps.Copy(w.Header(), h)
}

func (h *handler) call(w http.ResponseWriter, r *http.Request, request client.Request) {
	var opts []client.CallOption
	for _, field := range r.Header.Values(headerSigned) {
		label, text, ok := strings.Cut(field, "=")
		if !ok {
			h.fail(w, fmt.Errorf("the header %s is %.80q, want LABEL=TEXT", headerSigned, field))
			return
		}
		opts = append(opts, client.SignedHeader(label, text))
	}
	res, err := h.service.Call(r.Context(), request, opts...)
	if res == nil {
		h.fail(w, err)
		return
	}
	if err != nil && client.StageOf(err) != client.StageRequest {
		h.warn(err.Error()) // the state is not saved, but the request has had its effect
	}
	copyHeader(w, res.Header)
	if receipt := res.Receipt; receipt != nil {
		if receipt.JSON { // of a write from before a recovery; net/http turns its line ends into spaces
			w.Header().Set(headerJSONReceipt, string(receipt.Bytes))
		} else {
			w.Header().Set(headerCOSEReceipt, base64.StdEncoding.EncodeToString(receipt.Bytes))
		}
		w.Header().Set(headerClaims, hex.EncodeToString(receipt.ClaimsDigest[:]))
	}
	w.WriteHeader(res.Status)
	_, _ = w.Write(res.Body) //nolint:gosec // forward.Confine keeps it from running; fails only if the caller has left
}

// stream passes on a feed, and reports whether it has responded. What is no feed must wait for commit.
func (h *handler) stream(w http.ResponseWriter, r *http.Request, request client.Request) bool {
	resp, err := h.service.Stream(r.Context(), request.Path, request.Header)
	if err != nil {
		h.fail(w, err)
		return true
	}
	defer resp.Body.Close()
	if !strings.HasPrefix(resp.Header.Get("Content-Type"), eventStream) {
		return false
	}
	copyHeader(w, resp.Header)
	w.WriteHeader(resp.StatusCode)
	if err = http.NewResponseController(w).Flush(); err == nil {
		_, err = io.Copy(flushing{w}, resp.Body)
	}
	if err != nil {
		panic(http.ErrAbortHandler) // the caller must not take this for the end of the feed
	}
	return true
}

// flushing sends each write at once.
type flushing struct{ w http.ResponseWriter }

func (f flushing) Write(b []byte) (int, error) {
	n, err := f.w.Write(b)
	if err != nil {
		return n, err
	}
	return n, http.NewResponseController(f.w).Flush()
}
