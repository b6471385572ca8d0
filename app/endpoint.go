package app

import (
	"encoding/json"
	"reflect"
)

// Handler responds to one request. If the error is or wraps a *synod.Error, the client gets that
// error, otherwise 500 InternalError without the error's text. Writes are kept only for a 2xx status, unless
// SetApplyWrites was called.
type Handler func(*Context) error

// Mode is the access of a handler to the tables.
type Mode string

// The modes, as in a bundle's metadata.
const (
	ReadWrite  Mode = "readwrite"
	ReadOnly   Mode = "readonly"
	Historical Mode = "historical"
)

// Forwarding is the rule by which a follower forwards a request to the primary.
type Forwarding string

// The forwarding rules, as in a bundle's metadata.
const (
	ForwardNever     Forwarding = "never"
	ForwardSometimes Forwarding = "sometimes"
	ForwardAlways    Forwarding = "always"
)

// Redirection is the target of a redirect, on interfaces that redirect instead of forwarding.
type Redirection string

// The redirection strategies, as in a bundle's metadata.
const (
	RedirectNone      Redirection = "none"
	RedirectToPrimary Redirection = "to_primary"
	RedirectToBackup  Redirection = "to_backup"
)

// Endpoint is one path and method with the code behind it. The setters return
// the endpoint, so that a declaration reads as one line.
type Endpoint struct {
	Method      string // upper case
	Path        string // template, e.g. /records/{id}
	Handler     Handler
	Policies    []Policy
	Mode        Mode
	Forwarding  Forwarding
	Redirection Redirection
	OpenAPI     json.RawMessage // operation object, or nil
	Hidden      bool            // left out of /api
	// Command marks an endpoint that uses no tables. It runs without a transaction, and its
	// response has no transaction ID.
	Command bool
	// Script marks a handler that runs JavaScript. The script engine sets it. A node runs only a few
	// such handlers at a time, even if they wait for something.
	Script bool

	in, out              reflect.Type // for /api; nil if unknown
	summary, description string       // for /api; "" for none
	success              int          // status that /api documents; 0 for the default
	authorize            Handler
}

// Authorize sets a check that runs after the policies and before the handler, and must not write. Unlike the
// handler, it also runs for a repeat with an Idempotency-Key. If it sets Caller.ID, the key belongs to that ID.
func (e *Endpoint) Authorize(check Handler) *Endpoint { e.authorize = check; return e }

// Authorized runs the check of Authorize, if any. It is for front ends.
func (e *Endpoint) Authorized(c *Context) error {
	if e.authorize == nil {
		return nil
	}
	return e.authorize(c)
}

// ReadOnly declares that the endpoint does not write. Every node responds to it itself.
func (e *Endpoint) ReadOnly() *Endpoint {
	e.Mode, e.Forwarding, e.Redirection = ReadOnly, ForwardSometimes, RedirectNone
	return e
}

// NoTx marks a command: no transaction, no forwarding.
func (e *Endpoint) NoTx() *Endpoint {
	e.Command, e.Mode = true, ReadOnly
	e.Forwarding, e.Redirection = ForwardNever, RedirectNone
	return e
}

// Forward sets the forwarding rule. It also sets the redirection: none for never, to_primary
// for the other rules.
func (e *Endpoint) Forward(f Forwarding) *Endpoint {
	e.Forwarding, e.Redirection = f, RedirectToPrimary
	if f == ForwardNever {
		e.Redirection = RedirectNone
	}
	return e
}

// Redirect sets the redirection strategy alone.
func (e *Endpoint) Redirect(r Redirection) *Endpoint { e.Redirection = r; return e }

// Hide leaves the endpoint out of /api.
func (e *Endpoint) Hide() *Endpoint { e.Hidden = true; return e }

// Document sets the OpenAPI operation object.
func (e *Endpoint) Document(operation string) *Endpoint {
	e.OpenAPI = json.RawMessage(operation)
	return e
}

// Summary sets the texts of the endpoint in /api; "" omits a text.
func (e *Endpoint) Summary(summary, description string) *Endpoint {
	e.summary, e.description = summary, description
	return e
}
