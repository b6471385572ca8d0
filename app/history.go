package app

import (
	"context"
	"errors"
	"time"

	"synod"
)

// A Reader reads the key-value store at one point of the ledger. Callers must not change the
// returned slices.
type Reader interface {
	// Get returns the value and whether the key is present.
	Get(mapName string, key []byte) ([]byte, bool)
	// Has reports whether the key is present.
	Has(mapName string, key []byte) bool
	// ForEach visits the map in ascending byte order of keys until visit
	// returns false.
	ForEach(mapName string, visit func(key, value []byte) bool)
	// Range is ForEach over from <= key < to; a nil bound is open.
	Range(mapName string, from, to []byte, visit func(key, value []byte) bool)
	// Len returns the number of keys.
	Len(mapName string) int
	// VersionOfPreviousWrite returns the sequence number that wrote the key
	// last.
	VersionOfPreviousWrite(mapName string, key []byte) (synod.SeqNo, bool)
	// ReadVersion returns the last transaction that the reader sees.
	ReadVersion() synod.TxID
}

// State is one committed transaction from the ledger. As a Reader it shows only the keys that
// this transaction wrote (CCF: include/ccf/historical_queries_interface.h).
type State struct {
	Reader
	proof   func() (*Proof, error)
	deleted func(visit func(mapName string, key []byte) bool)
}

// NewState returns a State. proof returns the transaction's proof, and deleted visits the keys
// that it deleted. It is for nodes.
func NewState(r Reader, proof func() (*Proof, error), deleted func(visit func(mapName string, key []byte) bool)) *State {
	return &State{r, proof, deleted}
}

// ID returns the ID of the transaction.
func (s *State) ID() synod.TxID { return s.ReadVersion() }

// Proof returns the proof of the transaction. It verifies with the current service
// certificate.
func (s *State) Proof() (*Proof, error) { return s.proof() }

// Deleted visits the keys that the transaction deleted, until visit returns
// false.
func (s *State) Deleted(visit func(mapName string, key []byte) bool) { s.deleted(visit) }

// ErrNotYet means that the transactions are being fetched. Repeat the request later, with the
// same handle.
var ErrNotYet = errors.New("not fetched from the ledger yet")

// ErrTooLarge means that one request for history needs more memory than all requests may use together.
var ErrTooLarge = errors.New("the requested transactions need more memory than historical_cache_soft_limit allows: request fewer at a time")

// DefaultExpiry is the default time after which a request for states is dropped if it is not
// repeated.
const DefaultExpiry = 30 * time.Minute

// History reads past transactions of the service, decrypted and verified with the service's
// signatures. It is safe for concurrent use.
//
// Up to Context.Horizon, reads fail with 410 HistoryGone. Only transactions that wrote the service's own public
// maps can still be read, and show only those writes.
//
// The application chooses a handle for each request. To continue a request, repeat it with the
// same handle. A request for other transactions with the same handle replaces the first one.
// Fetched transactions are kept until the handle expires or is dropped, or until other
// handles need the memory: historical_cache_soft_limit bounds the memory of all handles.
type History interface {
	// State returns one transaction. Its sequence number is used as the handle. The error
	// is ErrNotYet or a *synod.Error. For a transaction that is not committed, this is 404
	// TransactionPendingOrUnknown or TransactionInvalid.
	State(id synod.TxID) (*State, error)
	// States returns the transactions with the given numbers, which must be committed, in
	// ascending order and without repetition. The error is ErrNotYet or ErrTooLarge, or it describes what
	// is wrong with the request or with the ledger.
	States(handle uint64, seqnos []synod.SeqNo, expiry time.Duration) ([]*State, error)
	// StateRange is States for from..to.
	StateRange(handle uint64, from, to synod.SeqNo, expiry time.Duration) ([]*State, error)
	// At calls read with whole maps as they were after a committed transaction. read can
	// use all methods of the Reader.
	//
	// The node builds the maps from the ledger at the first call, and then keeps them, with
	// the last 65536 transactions. Reads in that range cost as much as reads of the current
	// state. For other transactions the node builds the maps from a checkpoint. In a service with a
	// horizon, past states begin at the node's oldest snapshot above it.
	//
	// The error is ErrNotYet, the error of read, or it describes what is wrong with the
	// request or with the ledger. If the node's ledger lacks its beginning, the error wraps
	// ErrNotYet and says so. Maps that need more memory than historical_cache_soft_limit are
	// refused.
	At(seqno synod.SeqNo, maps []string, read func(r Reader) error) error
	// Drop forgets a handle. It reports whether the handle was known.
	Drop(handle uint64) bool
	// Changes calls tell for each committed transaction that wrote or deleted in one of the
	// query's maps. It begins with the transactions that are committed already, and then
	// waits for new ones. It calls tell in order, once for each transaction. It calls alive
	// at least every ten seconds, with the last transaction that it has checked. It returns
	// the first error of tell or alive, the error of ctx,
	// ErrTooManyFeeds, or a fault of the ledger.
	Changes(ctx context.Context, q FeedQuery, tell func(*State) error, alive func(upTo synod.TxID) error) error
	// Admits returns ErrTooManyFeeds if Changes would return it now, or 410 HistoryGone.
	Admits(q FeedQuery) error
	// Resumable returns nil if Changes can continue after this transaction. The zero ID
	// asks for the first transaction. Otherwise the error is a *synod.Error with the
	// reason.
	Resumable(id synod.TxID) error
}

// FeedQuery selects the transactions of a feed.
type FeedQuery struct {
	After synod.SeqNo // the transaction after which it begins
	Maps  []string
	// MapsOnly reads only the writes to Maps. If these are public, nothing is decrypted.
	MapsOnly bool
	// Caller identifies the caller, "" if unknown. One caller can have only a part of a
	// node's feeds.
	Caller string
}

// ErrTooManyFeeds means that a limit is reached: for feeds of the node or of the caller, or
// for feeds that read old transactions.
var ErrTooManyFeeds = errors.New("too many feeds are open")

// TransactionHeader is the request header with the transaction ID of a historical query.
const TransactionHeader = "x-ms-ccf-transaction-id"

// HistoricalQuery returns the handler of an endpoint that responds from the transaction in the
// request header x-ms-ccf-transaction-id. Declare the endpoint with Endpoint.Historical. The
// other responses are those of CCF (CCF: src/node/historical_queries_adapter.cpp): 404
// TransactionInvalid if the transaction is invalid or the header is missing, 404
// TransactionPendingOrUnknown if it is not committed, and 202 with Retry-After while it is
// being fetched.
func HistoricalQuery(response func(c *Context, s *State) error) Handler {
	return func(c *Context) error { return AnswerHistorical(c, c.Node().History(), response) }
}

// AnswerHistorical responds to one request as HistoricalQuery does, from h.
func AnswerHistorical(c *Context, h History, response func(c *Context, s *State) error) error {
	text := c.Request.Header.Get(TransactionHeader)
	if !c.Request.Header.Has(TransactionHeader) {
		return synod.Errorf(404, synod.CodeTransactionInvalid, "Historical query is missing '%s' header.", TransactionHeader)
	}
	id, err := synod.ParseTxID(text)
	if err != nil {
		return synod.Errorf(404, synod.CodeTransactionInvalid,
			"The value '%s' in header '%s' could not be converted to a valid Tx ID.", text, TransactionHeader)
	}
	s, err := h.State(id)
	switch wire := (*synod.Error)(nil); {
	case errors.Is(err, ErrNotYet):
		c.Retry(err.Error())
		return nil
	case errors.As(err, &wire) && wire.Code == synod.CodeTransactionPendingOrUnknown && wire.Status == 404:
		c.SetHeader("cache-control", "no-cache")
		return err
	case err != nil:
		return err
	}
	return response(c, s)
}

// retryAfter is CCF's value, in seconds.
const retryAfter = "3"

// Retry responds with 202 Accepted with Retry-After and reason as text, for a result that is not
// ready yet (CCF: src/node/historical_queries_adapter.cpp).
func (c *Context) Retry(reason string) {
	c.Status(202)
	c.SetHeader("retry-after", retryAfter)
	c.Text(reason)
}

// ReadHistory reads committed transactions, whose numbers must ascend. It needs no handle, and the node keeps
// nothing. It returns at least the first one, and stops when they need more than maxBytes of memory. The
// error wraps ErrNotYet while the node lacks a ledger file.
func (c *Context) ReadHistory(seqnos []synod.SeqNo, maxBytes int) ([]*State, error) {
	// History cannot get this method: programs have their own implementations of it.
	h, ok := c.node.History().(interface {
		Read(context.Context, []synod.SeqNo, int) ([]*State, error)
	})
	if !ok {
		return nil, errors.ErrUnsupported
	}
	return h.Read(c.ctx, seqnos, maxBytes)
}

// Provisional marks the response or error of a read as one that a commit or another node could improve. The node
// then waits up to a second for the commit of the handler's snapshot, and runs the handler on it again. If that
// response is provisional too, a follower forwards the request, unless the endpoint forbids it. If nothing
// helps, the client gets the provisional response after a short pause.
func (c *Context) Provisional() { c.provisional = true }

// IsProvisional reports whether Provisional was called. It is for front ends.
func (c *Context) IsProvisional() bool { return c.provisional }

// Historical declares that the endpoint reads past transactions. Every node responds to it itself;
// see HistoricalQuery.
func (e *Endpoint) Historical() *Endpoint {
	e.Mode, e.Forwarding, e.Redirection = Historical, ForwardNever, RedirectNone
	return e
}
