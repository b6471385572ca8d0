package app

import (
	"log/slog"
	"slices"
)

// App is a named set of endpoints. Declare all endpoints before a node serves the App.
// Afterwards it is read-only and safe for concurrent use.
type App struct {
	name      string
	title     string
	desc      string
	version   string
	endpoints []*Endpoint
	dynamic   Resolver
	common    []string // common endpoints to keep; nil for all
	genesis   func(Tx) ([32]byte, error)
	onStart   []func(*slog.Logger)
	indexes   []*KeyIndex
	origins   []string

	interceptor  Interceptor
	batchFilter  BatchFilter
	bodyMax      int64
	accessTables []string
	credentials  CredentialLister
	horizonStep  HorizonStep
}

// Resolver finds endpoints that are not declared in Go, such as those of a JavaScript
// bundle in the tables.
type Resolver interface {
	// Resolve finds the endpoint for a request whose path is without the
	// front end's prefix. A nil Match means that the path is unknown; a Match
	// without Endpoint lists the methods that the path does have.
	Resolve(tx Tx, method, path string) (*Match, error)
	// List returns all endpoints in the snapshot of tx, for /api.
	List(tx Tx) ([]*Endpoint, error)
}

// Match is the result of looking up a path.
type Match struct {
	Endpoint *Endpoint
	Params   []Param
	Allow    []string // methods that the path has, when Endpoint is nil
}

// Param is one value of a path template.
type Param struct{ Name, Value string }

// New returns an empty application.
func New(name string) *App { return &App{name: name, title: name, version: "1.0.0"} }

// Name returns the name of the application.
func (a *App) Name() string { return a.name }

// Describe sets title, description and version of the OpenAPI document.
func (a *App) Describe(title, description, version string) *App {
	a.title, a.desc, a.version = title, description, version
	return a
}

// Info returns the values set with Describe.
func (a *App) Info() (title, description, version string) { return a.title, a.desc, a.version }

// OnlyCommonEndpoints keeps only the common endpoints (/commit, /tx, /receipt and /api)
// that are listed in paths. Without paths, the application has none of them.
func (a *App) OnlyCommonEndpoints(paths ...string) *App {
	a.common = append([]string{}, paths...)
	return a
}

// HasCommonEndpoint reports whether the front end adds the common endpoint with this path.
func (a *App) HasCommonEndpoint(path string) bool {
	return a.common == nil || slices.Contains(a.common, path)
}

// AllowBodies raises the limit of a request's body to size bytes, on each interface whose max_body_size
// has its default. The limits of /gov and /node stay.
func (a *App) AllowBodies(size int64) *App { a.bodyMax = size; return a }

// AllowedBodies returns the size set with AllowBodies, or 0. a may be nil. It is for nodes.
func (a *App) AllowedBodies() int64 {
	if a == nil {
		return 0
	}
	return a.bodyMax
}

// Resolve sets the Resolver for endpoints that are not declared in Go.
func (a *App) Resolve(r Resolver) *App { a.dynamic = r; return a }

// Resolver returns the Resolver set with Resolve, or nil.
func (a *App) Resolver() Resolver { return a.dynamic }

// ClaimAtGenesis sets the function that returns the claims digest of a service's first
// transaction. claim can read that transaction: constitution, members, configuration. The
// receipt of the transaction proves the digest (CCF: src/node/rpc/node_frontend.h,
// get_create_tx_claims_digest).
func (a *App) ClaimAtGenesis(claim func(tx Tx) ([32]byte, error)) *App { a.genesis = claim; return a }

// OnStart registers a function that runs when a node with this application starts. log is the
// node's logger; use it for the application's log lines.
func (a *App) OnStart(f func(log *slog.Logger)) *App { a.onStart = append(a.onStart, f); return a }

// Started runs the functions registered with OnStart. It is for nodes.
func (a *App) Started(log *slog.Logger) {
	for _, f := range a.onStart {
		f(log)
	}
}

// GenesisClaim returns the claims digest of the first transaction, or zeros without
// ClaimAtGenesis. It is for nodes.
func (a *App) GenesisClaim(tx Tx) ([32]byte, error) {
	if a.genesis == nil {
		return [32]byte{}, nil
	}
	return a.genesis(tx)
}

// Endpoints returns the declared endpoints in declaration order.
func (a *App) Endpoints() []*Endpoint { return a.endpoints }

// Handle declares an endpoint. By default it can write, and the primary runs it; the setters
// of Endpoint change that.
func (a *App) Handle(method, path string, h Handler, policies ...Policy) *Endpoint {
	e := &Endpoint{
		Method: method, Path: path, Handler: h, Policies: policies,
		Mode: ReadWrite, Forwarding: ForwardAlways, Redirection: RedirectToPrimary,
	}
	a.endpoints = append(a.endpoints, e)
	return e
}

// Get declares a GET endpoint; see Handle.
func (a *App) Get(path string, h Handler, p ...Policy) *Endpoint {
	return a.Handle("GET", path, h, p...)
}

// Head declares a HEAD endpoint; see Handle.
func (a *App) Head(path string, h Handler, p ...Policy) *Endpoint {
	return a.Handle("HEAD", path, h, p...)
}

// Post declares a POST endpoint; see Handle.
func (a *App) Post(path string, h Handler, p ...Policy) *Endpoint {
	return a.Handle("POST", path, h, p...)
}

// Put declares a PUT endpoint; see Handle.
func (a *App) Put(path string, h Handler, p ...Policy) *Endpoint {
	return a.Handle("PUT", path, h, p...)
}

// Patch declares a PATCH endpoint; see Handle.
func (a *App) Patch(path string, h Handler, p ...Policy) *Endpoint {
	return a.Handle("PATCH", path, h, p...)
}

// Delete declares a DELETE endpoint; see Handle.
func (a *App) Delete(path string, h Handler, p ...Policy) *Endpoint {
	return a.Handle("DELETE", path, h, p...)
}
