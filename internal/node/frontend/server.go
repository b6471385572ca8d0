package frontend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/consensus"
	"synod/internal/node/auth"
	"synod/internal/node/config"
	"synod/internal/node/httpd"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
)

// governancePrefix is the prefix of the governance endpoints.
const governancePrefix = "/gov"

// Config has the parts and settings of a Server. All fields are required except Cluster,
// Interfaces, EarlyResponses, Accepted, Unsecured, Budget, Proofs, WritesWait, NamesConflicts and UnknownTokenKey.
type Config struct {
	Replica Replica
	Store   *kv.Store
	// Cluster reaches the other nodes; nil in a service with one node.
	Cluster Cluster
	// Interfaces are the client interfaces by name, with their redirections. An interface
	// that is missing here forwards requests.
	Interfaces map[string]config.Interface
	// EarlyResponses gives CCF's timing to a request that chooses none: the response to a write does not wait
	// for the commit, and a read has this node's newest state.
	EarlyResponses bool
	// UncommittedMax is the number of ordered but uncommitted transactions from which on
	// application requests are refused. Governance requests are refused from twice this
	// number, so that a busy application does not lock members out. 0 means no limit.
	UncommittedMax int
	// TransactionSizeMax is the largest ledger entry that a request outside /node may write, in
	// bytes; 0 means apply.EntryMax.
	TransactionSizeMax int
	// WritesWait returns nil unless too few nodes vote for an application's writes. It is required if the
	// replica can return consensus.ErrTooFewVoters.
	WritesWait func() *nodewire.WritesWait
	// Receipt makes the JSON receipt of a committed transaction.
	Receipt func(id synod.TxID, proof *consensus.Proof) ([]byte, error)
	// Proofs makes the COSE receipt of a committed transaction, and the consistency proof between
	// its root and the size since. It leaves out what it would have to read from the ledger.
	Proofs func(id synod.TxID, proof *consensus.Proof, since synod.SeqNo) (receipt []byte, consistency [][32]byte, err error)
	// Node is the node as handlers see it.
	Node app.Node
	// Accepted has the accepted endpoints by interface name. An empty list accepts none;
	// an interface without a list accepts all.
	Accepted map[string][]*regexp.Regexp
	// Unsecured has the names of the interfaces without TLS. They serve only accepted
	// endpoints.
	Unsecured map[string]bool
	Mounts    []Mount
	// Budget limits the memory for requests of clients and other nodes together; nil means
	// no limit.
	Budget *httpd.Budget
	// ForwardingBytes bounds the requests on their way to the primary, and CallBytes those with members'.
	// RecordBytes bounds the records of idempotency keys. All three come from memory.Budget.
	ForwardingBytes, CallBytes, RecordBytes int64
	// NamesConflicts shows the private map of a conflict without the members' consent. It is for apptest.
	NamesConflicts bool
	// LogsErrors puts the text of a handler's error into the log. It is for apptest too.
	LogsErrors bool
	// UnknownTokenKey is auth.Cache.UnknownKey.
	UnknownTokenKey func(iss string)
	Logger          *slog.Logger
	Now             func() time.Time
}

// Mount is an application under a prefix.
type Mount struct {
	Prefix string // "/app", "/gov" or "/node"
	App    *app.App
	Open   func() bool
	// Audit logs every request to this application. Its requests must be public.
	Audit bool
	// Lists are the paths of endpoints with which everyone can read whole tables. Few of
	// them run at a time, because responses can be large.
	Lists []string
	// Documented responds to a request for the OpenAPI document. If it is nil or returns false,
	// the generated document is the response.
	Documented func(c *app.Context) (bool, error)
}

// Server is the front end of a node; it serves httpd's requests.
type Server struct {
	cfg     Config
	mounts  map[string]*mount
	routing routing
	writes  writes
	records records
	turns   turns
	holding holding
	queue   *queue // for applications
	lists   *queue // for the paths in Mount.Lists, which must not wait behind an application

	counters        counters
	batches         refusedBatches
	recent          recent
	conflictLog     conflictLog
	pollers         pollers
	forwardedCaches forwardedCaches
	responses       *httpd.Account // responses to other nodes that are not sent yet
}

type mount struct {
	Mount
	router  *router
	common  []*app.Endpoint
	node    bool
	governs bool
	calls   calls // counted only with Audit
}

// isApplication is false for governance and the node, which never wait for an application.
func (m *mount) isApplication() bool { return !m.node && !m.governs }

var _ httpd.Handler = (*Server)(nil)

// New returns a front end for the applications in cfg.
func New(cfg Config) (*Server, error) {
	s := &Server{
		cfg: cfg, mounts: map[string]*mount{}, queue: newQueue(), lists: newQueue(),
		responses: cfg.Budget.Account(forwardedFree), records: records{wake: make(chan struct{}, 1)},
	}
	s.records.most = s.recordsRoom
	for _, m := range cfg.Mounts {
		mm := &mount{Mount: m, node: m.Prefix == "/node", governs: m.Prefix == governancePrefix}
		mm.common = s.common(mm)
		r, err := newRouter(slices.Concat(m.App.Endpoints(), mm.common))
		if err != nil {
			return nil, err
		}
		for _, path := range m.Lists {
			if r.exact[path] == nil {
				return nil, fmt.Errorf("%s has no endpoint %s", m.Prefix, path)
			}
		}
		mm.router = r
		s.mounts[m.Prefix] = mm
	}
	return s, nil
}

// Serve responds to one request.
func (s *Server) Serve(ctx context.Context, hs *httpd.Session, req *app.Request) *app.Response {
	sess, _ := hs.State.(*session)
	if sess == nil {
		sess = &session{cache: &auth.Cache{UnknownKey: s.cfg.UnknownTokenKey}}
		hs.State = sess
	}
	return s.respond(ctx, execution{server: s, session: hs, sess: sess, req: req})
}

// respond runs an execution whose request and session are set.
func (s *Server) respond(ctx context.Context, x execution) *app.Response {
	x.mount, x.path = s.chooseMount(x.req.Path)
	if x.mount == nil {
		return failure(synod.Errorf(404, synod.CodeResourceNotFound, "Unknown path: %s.", x.path))
	}
	start := s.cfg.Now()
	resp, attempts := s.intercept(ctx, &x)
	took := s.cfg.Now().Sub(start)
	level, own := slog.LevelInfo, !x.mount.node && x.ownPoll()
	if own {
		level = slog.LevelDebug
	}
	if x.mount.Audit {
		s.audit(ctx, level, x.req, resp, attempts, took)
		if match, _ := x.mount.router.match(x.req.Method, x.path); match != nil && match.Endpoint != nil {
			x.mount.calls.add(match.Endpoint, resp.Status, attempts)
		}
	}
	if x.mount.isApplication() && !own {
		s.recent.add(&x, resp, start, took)
		if !x.forwarded {
			s.counters.add(resp, took)
		}
	}
	return resp
}

// chooseMount selects the application by the first segment of the path. This segment counts
// only if another one follows. Every other path belongs to /app.
func (s *Server) chooseMount(path string) (*mount, string) {
	if len(path) > 1 {
		if i := strings.IndexByte(path[1:], '/'); i >= 0 {
			if m := s.mounts[path[:i+1]]; m != nil {
				return m, path[i+1:]
			}
		}
	}
	return s.mounts["/app"], path
}

// intercept is serve, inside the application's interceptor.
func (s *Server) intercept(ctx context.Context, x *execution) (*app.Response, int) {
	around := x.mount.App.Interceptor()
	if around == nil || x.forwarded {
		return s.serve(ctx, x)
	}
	var resp *app.Response
	inner, attempts := *x, 0 // a copy, so that x stays on the stack in other applications
	err := s.recoverPanic(ctx, func() error {
		resp = around(x.req, func(req *app.Request) (served *app.Response) {
			if req.Query != inner.req.Query { // forwarding and redirects use the whole target
				req.URL = req.Path + "?" + req.Query
			}
			inner.req = req
			served, attempts = s.serve(ctx, &inner)
			return served
		})
		resp.Status = cmp.Or(resp.Status, 200)
		return nil
	})
	if x.trace = inner.trace; err != nil {
		return failure(err), attempts
	}
	return resp, attempts
}

// checkHeaders reads the options in the request's headers. It responds to the request if the
// node does not support one of them.
func (x *execution) checkHeaders() *app.Response {
	if !x.mount.node && x.server.overloaded(x.mount) {
		return retryLater(tooManyPending())
	}
	if !x.mount.Open() {
		return failure(synod.Errorf(404, synod.CodeFrontendNotOpen, "Frontend is not open."))
	}
	err := x.readTiming()
	if err != nil {
		return failure(err)
	}
	_, _, err = sinceWanted(x.req)
	if err != nil {
		return failure(err)
	}
	return nil
}

// overloaded reports whether this node is primary and has too many uncommitted
// transactions.
func (s *Server) overloaded(m *mount) bool {
	limit := s.cfg.UncommittedMax
	if m.governs {
		limit *= 2
	}
	return limit > 0 && s.cfg.Replica.Uncommitted() >= limit && s.cfg.Replica.Role().Leading
}

func tooManyPending() *synod.Error {
	return synod.Errorf(503, synod.CodeTooManyPendingTransactions, "Too many transactions pending commit on the service. Retry later.")
}

// retryLater returns an error response that tells the client to retry.
func retryLater(e *synod.Error) *app.Response {
	resp := failure(e)
	resp.Header.Set("retry-after", "3")
	return resp
}

// audit logs a request to an application whose requests are public.
func (s *Server) audit(ctx context.Context, level slog.Level, req *app.Request, resp *app.Response, attempts int, took time.Duration) {
	s.cfg.Logger.LogAttrs(ctx, level,
		"RequestCompletedEvent: "+req.Method+" "+req.Path,
		slog.String("tag", "gov"), slog.Int("status", resp.Status),
		slog.Int64("ms", took.Milliseconds()), slog.Int("attempts", attempts))
}

// failure returns the response for an error. An error that is not a *synod.Error becomes 500
// InternalError with its text.
func failure(err error) *app.Response {
	e := asError(err)
	resp := &app.Response{Status: e.Status}
	body, marshalErr := e.MarshalJSON()
	if marshalErr != nil {
		panic(marshalErr) // strings only: cannot fail
	}
	resp.Header.Set("content-type", "application/json")
	resp.Body = body
	return resp
}

func asError(err error) *synod.Error {
	var e *synod.Error
	if errors.As(err, &e) {
		return e
	}
	return &synod.Error{Status: 500, Code: synod.CodeInternalError, Message: err.Error(), Cause: err}
}

// notAllowed responds to a request with a method that its path does not support.
func notAllowed(method string, allow []string) *app.Response {
	slices.Sort(allow)
	allow = slices.Compact(allow)
	value := "OPTIONS, " + strings.Join(allow, ", ")
	if method == "OPTIONS" {
		resp := &app.Response{Status: 204}
		resp.Header.Set("allow", value)
		return resp
	}
	resp := failure(synod.Errorf(405, synod.CodeUnsupportedHTTPVerb,
		"Allowed methods for this path are: %s.", value))
	resp.Header.Set("allow", value)
	return resp
}
