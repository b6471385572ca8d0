package app

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"synod"
)

// Feed has the settings of a change feed.
type Feed struct {
	// Maps are the maps whose committed writes the feed reports. A private map needs Event or EveryRow.
	Maps []string
	// EveryRow says that each follower may read all rows of the private maps.
	EveryRow bool
	// Event returns the event of a transaction, which is encoded as JSON, or nil for no event.
	// Without this function the event is a Change.
	//
	// The handler runs again before each call, and c is the Context of that run. So it has the
	// caller's present data, and a transaction that reads the present state. An error ends the
	// feed before this event. The caller gets the text of a *synod.Error as the reason, and a fixed
	// text for any other error.
	Event func(c *Context, s *State) (any, error)
}

// Change is the default event for a transaction.
type Change struct {
	TransactionID synod.TxID     `json:"transaction_id"`
	Writes        []ChangedValue `json:"writes"`
}

// ChangedValue is one write of a Change. Key and value are base64, as bytes are
// in JSON.
type ChangedValue struct {
	Deleted bool   `json:"deleted,omitempty"`
	Key     []byte `json:"key"`
	// Map is the map's name; one that is not UTF-8, as ledgers of older releases may
	// hold, is hex:… with its bytes.
	Map   string `json:"map"`
	Value []byte `json:"value,omitempty"`
}

// ChangeOf lists what a transaction wrote and deleted in some maps.
func ChangeOf(s *State, maps []string) Change {
	change := Change{TransactionID: s.ID(), Writes: []ChangedValue{}}
	for _, name := range maps {
		s.ForEach(name, func(key, value []byte) bool {
			change.Writes = append(change.Writes, ChangedValue{Key: key, Map: shownName(name), Value: value})
			return true
		})
	}
	s.Deleted(func(name string, key []byte) bool {
		if slices.Contains(maps, name) {
			change.Writes = append(change.Writes, ChangedValue{Deleted: true, Key: key, Map: shownName(name)})
		}
		return true
	})
	return change
}

// shownName returns a map's name in a form that JSON supports.
func shownName(name string) string {
	if utf8.ValidString(name) {
		return name
	}
	return "hex:" + hex.EncodeToString([]byte(name))
}

// ChangeFeed returns the handler of an endpoint that responds with server-sent events
// (text/event-stream). It sends one event for each committed transaction that wrote to the
// feed's maps. The ID of an event is the ID of the transaction. Declare the endpoint with
// Endpoint.Historical.
//
// The feed begins after the transaction in the header Last-Event-ID or in the query
// parameter since. Without them it begins with the next commit. since=start begins with the
// first transaction of the service. If the transaction is not committed, the response is 404
// TransactionPendingOrUnknown or TransactionInvalid. If the node's ledger lacks the
// transactions after it, the response is 404 ResourceNotFound, or 503 HistoryNotReady
// while the node fetches them. If they are not above the horizon, it is 410 HistoryGone. Every ten seconds, the feed sends an ID without an event.
// Clients resume from the last ID that they received.
//
// The node regularly checks that the caller may still follow the feed. If not, the feed
// ends with a comment that gives the reason.
//
// A client that does not read is disconnected after half a minute; it can resume. The
// number of feeds is limited for a node and for a caller, and more strictly for feeds that
// read old transactions. Above the limit the response is 503 TooManyFeeds with retry-after.
func ChangeFeed(f Feed) Handler {
	return func(c *Context) error { return ServeChanges(c, f) }
}

// ServeChanges responds to one request as ChangeFeed does.
//
// While the feed is open, the handler runs again from time to time, to check that it still
// calls ServeChanges for this caller.
func ServeChanges(c *Context, f Feed) error {
	isPrivate := func(name string) bool { return !strings.HasPrefix(name, "public:") }
	if f.Event == nil && !f.EveryRow && slices.ContainsFunc(f.Maps, isPrivate) {
		return synod.Errorf(500, synod.CodeInternalError,
			"The feed has a private map, and does not say who gets which rows. Its author must give it an event function, or allow every row.")
	}
	c.feed = f
	if c.asksOnly {
		return nil
	}
	h := c.Node().History()
	committed := c.Node().Committed()
	after, err := resumeAfter(c, h, committed.SeqNo)
	if wire, ok := errors.AsType[*synod.Error](err); ok && wire.Code == synod.CodeHistoryNotReady {
		c.SetHeader("retry-after", retryAfter)
	}
	if err != nil {
		return err
	}
	q := FeedQuery{After: after, Maps: f.Maps, MapsOnly: f.Event == nil, Caller: c.Caller.key()}
	err = h.Admits(q)
	if errors.As(err, new(*synod.Error)) {
		return err
	}
	if err != nil {
		c.SetHeader("retry-after", feedRetry)
		return synod.Errorf(503, synod.CodeTooManyFeeds, "%s: retry later, or use another node.", err)
	}
	c.SetHeader("content-type", "text/event-stream")
	c.SetHeader("cache-control", "no-cache")
	resp := c.Response()
	resp.Status = 200
	resp.Stream = func(ctx context.Context, send func([]byte) error) error {
		// Send an event at once, so that the client knows that the feed works, and where to resume.
		if err := send(appendEvent(nil, committed, nil, after)); err != nil {
			return err
		}
		err := h.Changes(ctx, q, func(s *State) error { return f.send(ctx, c, s, send) },
			func(upTo synod.TxID) error { return send(appendEvent(nil, upTo, nil, upTo.SeqNo)) })
		switch {
		case ctx.Err() != nil:
			return nil //nolint:nilerr // the node stops; the client may resume on another
		case errors.Is(err, ErrTooManyFeeds): // another feed has used the last place
			return send([]byte(": " + err.Error() + "; retry later\nretry: 30000\n\n"))
		default:
			return err
		}
	}
	return nil
}

// FeedMaps returns the maps of the change feed, or nil if the response is not a feed. It is for
// front ends.
func (c *Context) FeedMaps() []string { return c.feed.Maps }

// FeedMakesEvents reports whether the response is a feed with a function Event. It is for front ends.
func (c *Context) FeedMakesEvents() bool { return c.feed.Event != nil }

// Present authorizes the caller of an open feed on the present state, and calls use with a Context
// that reads this state. It is for front ends.
type Present func(ctx context.Context, use func(*Context) error) error

// SetPresent sets where Feed.Event gets its Context. Without it, that is c. It is for front ends.
func (c *Context) SetPresent(p Present) { c.present = p }

// AskOnly makes the handler check the caller's right to a feed without opening one. It is for
// front ends.
func (c *Context) AskOnly() { c.asksOnly = true }

// feedRetry is the number of seconds after which a refused client should retry.
const feedRetry = "10"

// key identifies a caller. It is "" for callers without an identity.
func (c *Caller) key() string {
	switch {
	case c == nil:
		return ""
	case c.ID != "":
		return c.ID
	case c.JWT != nil:
		var claims struct {
			Subject string `json:"sub"`
		}
		if json.Unmarshal(c.JWT.Payload, &claims) == nil && claims.Subject != "" {
			return c.JWT.KeyIssuer + " " + claims.Subject
		}
	case len(c.Cert) > 0:
		digest := sha256.Sum256(c.Cert)
		return hex.EncodeToString(digest[:])
	}
	return ""
}

// dataOf returns the JSON of one transaction's event, or nil.
func (f Feed) dataOf(c *Context, s *State) ([]byte, error) {
	if f.Event == nil {
		return MarshalJSON(ChangeOf(s, f.Maps))
	}
	event, err := f.Event(c, s)
	if err != nil || event == nil {
		return nil, err
	}
	return MarshalJSON(event)
}

// presentDataOf is dataOf with the Context of the present state, if the front end has one.
func (f Feed) presentDataOf(ctx context.Context, c *Context, s *State) (data []byte, err error) {
	if f.Event == nil || c.present == nil {
		return f.dataOf(c, s)
	}
	err = c.present(ctx, func(now *Context) (err error) {
		data, err = f.dataOf(now, s)
		return err
	})
	return data, err
}

// send sends the event of one transaction.
func (f Feed) send(ctx context.Context, c *Context, s *State, send func([]byte) error) error {
	data, err := f.presentDataOf(ctx, c, s)
	if err != nil || data == nil {
		return err
	}
	return send(appendEvent(nil, s.ID(), data, s.ID().SeqNo))
}

// appendEvent writes one event (WHATWG HTML §9.2). It has the ID of a transaction and data,
// which must be one line. Without data, clients do not report the event, but they remember
// the ID.
func appendEvent(b []byte, id synod.TxID, data []byte, seqno synod.SeqNo) []byte {
	if id.SeqNo == seqno && seqno != 0 {
		b = append(append(append(b, "id: "...), id.String()...), '\n')
	} else {
		b = append(b, ": feed\n"...)
	}
	if data != nil {
		b = append(append(append(b, "data: "...), bytes.ReplaceAll(data, []byte("\n"), []byte(" "))...), '\n')
	}
	return append(b, '\n')
}

// resumeAfter returns the number of the transaction after which a request resumes.
func resumeAfter(c *Context, h History, committed synod.SeqNo) (synod.SeqNo, error) {
	text, where := c.Request.Header.Get("last-event-id"), "header 'last-event-id'"
	if text == "" {
		var ok bool
		if text, ok = c.Query("since"); !ok {
			return committed, nil
		}
		where = "query parameter 'since'"
	}
	if text == "start" {
		return 0, h.Resumable(synod.TxID{})
	}
	id, err := synod.ParseTxID(text)
	if err != nil {
		return 0, synod.Errorf(400, synod.CodeInvalidInput,
			"The value '%s' in %s could not be converted to a valid Transaction ID. Use since=start to begin with the first transaction.", text, where)
	}
	return id.SeqNo, h.Resumable(id)
}
