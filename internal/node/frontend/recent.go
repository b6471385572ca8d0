package frontend

import (
	"bytes"
	"cmp"
	"slices"
	"sync"
	"time"

	"synod/app"
	"synod/internal/script/thrown"
)

// recentMax is how many requests a node remembers of each kind: succeeded, rejected (4xx) and failed
// (5xx). So much traffic does not displace a rare failure.
const recentMax = 500

// Request is a completed request to the application. It has no text that the client or the handler chose,
// except the names of public maps. If members allow it, it also has those of private maps, and the message
// of an exception.
type Request struct {
	Number uint64    `json:"number"` // counts the requests since the node's start
	Time   time.Time `json:"time"`
	Method string    `json:"method"`
	// Path is the declared path of the endpoint, such as /accounts/{id}; "" if none was found.
	Path         string            `json:"path"`
	Status       int               `json:"status"`
	Microseconds int64             `json:"microseconds"`
	Error        string            `json:"error,omitempty"` // the code, if the node itself responded
	Exception    *thrown.Exception `json:"exception,omitempty"`
	// Attempts is how often the handler ran, and Conflict describes the map of the last conflict. Both
	// are empty for a request without a conflict.
	Attempts int    `json:"attempts,omitempty"`
	Conflict string `json:"conflict,omitempty"`

	conflictDetails string // replaces Conflict while members allow messages
}

// trace records how a request was handled, for the list of recent requests.
type trace struct {
	endpoint  *app.Endpoint
	handled   bool // the response is the handler's
	adopted   bool // the response is the primary's, which remembers the request
	exception *thrown.Exception

	attempts        int // these three are as in Request
	conflict        string
	conflictDetails string
}

// recent has the last requests, in one ring for each kind.
type recent struct {
	mu    sync.Mutex
	rings [3][recentMax]Request // guarded by mu
	added [3]uint64             // guarded by mu
}

var usualMethods = []string{"GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"}

// add remembers a request. It allocates nothing, except for an error of the node.
func (l *recent) add(x *execution, resp *app.Response, start time.Time, took time.Duration) {
	if x.trace.adopted || x.polls() {
		return
	}
	r := Request{Time: start, Method: "OTHER", Status: resp.Status, Microseconds: took.Microseconds(), Exception: x.trace.exception}
	r.Attempts, r.Conflict, r.conflictDetails = x.trace.attempts, x.trace.conflict, x.trace.conflictDetails
	if e := x.trace.endpoint; e != nil {
		r.Method, r.Path = e.Method, e.Path
	} else if i := slices.Index(usualMethods, x.req.Method); i >= 0 {
		r.Method = usualMethods[i]
	}
	if !x.trace.handled {
		if rest, ok := bytes.CutPrefix(resp.Body, []byte(`{"error":{"code":"`)); ok {
			code, _, _ := bytes.Cut(rest, []byte(`"`))
			r.Error = string(code)
		}
	}
	kind := min(max(resp.Status/100-3, 0), 2)
	l.mu.Lock()
	r.Number = l.added[0] + l.added[1] + l.added[2] + 1
	l.rings[kind][l.added[kind]%recentMax] = r
	l.added[kind]++
	l.mu.Unlock()
}

// polls reports whether a request is for one of the node's common endpoints, which clients and the portal
// ask again and again.
func (x *execution) polls() bool {
	if x.trace.endpoint != nil {
		return slices.Contains(x.mount.common, x.trace.endpoint)
	}
	return slices.ContainsFunc(x.mount.common, func(e *app.Endpoint) bool { return e.Path == x.path })
}

// Recent returns the last requests to the application that this node has handled itself, newest first.
// Exceptions have their message, and conflicts the name of a private map, only if messages is true.
func (s *Server) Recent(messages bool) []Request {
	all := make([]Request, 0, len(s.recent.rings)*recentMax)
	s.recent.mu.Lock()
	for kind, n := range s.recent.added {
		all = append(all, s.recent.rings[kind][:min(n, recentMax)]...)
	}
	s.recent.mu.Unlock()
	for i, r := range all {
		if messages {
			all[i].Conflict = r.conflictDetails
		}
		if all[i].Time = r.Time.UTC(); r.Exception != nil && !messages {
			all[i].Exception = &thrown.Exception{Type: r.Exception.Type, Stack: r.Exception.Stack}
		}
	}
	slices.SortFunc(all, func(a, b Request) int { return cmp.Compare(b.Number, a.Number) })
	return all
}
