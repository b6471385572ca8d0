package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/base/textfile"
)

const (
	// silenceMax is how long a feed may send nothing before the client opens it again. The
	// service sends its position every ten seconds.
	silenceMax = 30 * time.Second
	// feedPause is the pause before the client opens a feed again.
	feedPause = time.Second
	// endsMax is how often a service may end a strict feed at one position. A new application ends it once; an
	// event that cannot be made ends it each time.
	endsMax = 3
	// horizonHeader is app.HorizonHeader.
	horizonHeader = "x-synod-horizon"
)

// Feed selects the events to follow.
type Feed struct {
	// Path is the path of the feed, such as /node/changes?maps=public:records.
	Path string
	// Since is the last transaction that the caller has seen; zero starts with the next
	// committed transaction.
	Since synod.TxID
	// FromStart starts with the first transaction of the service, if Since is zero.
	FromStart bool
	// Positions adds events without Data, which say how far the feed has come. A caller that saves
	// their IDs resumes faster.
	Positions bool
	// Strict makes Follow return an error where it would wait for a corrected application: if the response
	// is no feed, or if the service keeps ending the feed before the same event.
	Strict bool
	// SkipGone lets Follow go on after the horizon, if the members have let the next transactions go. It reports
	// that in an event with Skipped. Otherwise Follow returns 410 HistoryGone.
	SkipGone bool
}

// following is a feed through all its connections. Since is its present position.
type following struct {
	Feed
	ends int // by the service, at this position
}

// Event is one event of a feed: the changes of one transaction.
type Event struct {
	ID   synod.TxID
	Data json.RawMessage
	// Skipped says that any events up to ID are lost. There is no Data then. See Feed.SkipGone.
	Skipped bool
}

// Change is the Data of an event, unless the application defines its own.
type Change struct {
	TransactionID synod.TxID     `json:"transaction_id"`
	Writes        []ChangedValue `json:"writes"`
}

// ChangedValue is one write of a Change.
type ChangedValue struct {
	Map     string `json:"map"` // its name, or hex:… if that is not UTF-8
	Key     []byte `json:"key"`
	Value   []byte `json:"value"`
	Deleted bool   `json:"deleted"`
}

// Follow calls tell for each event of a feed, in order and once each, until ctx ends or
// tell returns an error, which Follow returns. After a connection failure it reconnects
// and resumes from the last event. If the service cannot resume the feed, Follow returns
// its *synod.Error.
func (c *Client) Follow(ctx context.Context, f Feed, tell func(Event) error) error {
	state := &following{Feed: f}
	for {
		err := c.followOnce(ctx, state, tell)
		var told *tellError
		var wire *synod.Error
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.As(err, &told):
			return told.err
		case errors.As(err, &wire) && wire.Status != http.StatusServiceUnavailable:
			return err
		}
		if err := ctxtime.Sleep(ctx, feedPause); err != nil {
			return err
		}
	}
}

// tellError is an error of the caller's function.
type tellError struct{ err error }

func (e *tellError) Error() string { return e.err.Error() }
func (e *tellError) Unwrap() error { return e.err }

// followOnce follows a feed on one connection. It records the last event in f.
func (c *Client) followOnce(ctx context.Context, f *following, tell func(Event) error) error {
	for {
		err := c.requestFeed(ctx, f, tell)
		if !errors.Is(err, errSkipped) { // a skip is no outage, and a pause would let the horizon move on
			return err
		}
	}
}

func (c *Client) requestFeed(ctx context.Context, f *following, tell func(Event) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(silenceMax, cancel)
	defer silence.Stop()
	target, err := c.base.Parse(f.Path)
	if err != nil || target.Host != c.base.Host {
		return &tellError{fmt.Errorf("feed path %q: %w", f.Path, err)}
	}
	if f.Since.IsZero() && f.FromStart {
		query := target.Query()
		query.Set("since", "start")
		target.RawQuery = query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), http.NoBody)
	if err != nil {
		return &tellError{err}
	}
	req.Header.Set("accept", "text/event-stream")
	if !f.Since.IsZero() {
		req.Header.Set("last-event-id", f.Since.String())
	}
	if err := c.authorize(req); err != nil {
		return &tellError{err}
	}
	resp, err := c.exchange(c.http.Transport.RoundTrip, req) // not http.Client, because its timeout applies to the whole response
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		body, err := textfile.ReadAll(resp.Body, DefaultBodyMax)
		if err != nil {
			return err
		}
		return f.refused(&Response{Status: resp.StatusCode, Header: resp.Header, Body: body}, tell)
	}
	isFeed := strings.HasPrefix(resp.Header.Get("content-type"), "text/event-stream")
	if f.Strict && !isFeed {
		return &tellError{fmt.Errorf("%s is no feed: its response is not text/event-stream", target.Path)}
	}
	return f.read(resp.Body, silence, func(e Event) error {
		if e.Data != nil {
			c.observe(f.Path, e.ID, true)
		}
		return tell(e)
	})
}

// errSkipped means that a feed goes on after the horizon.
var errSkipped = errors.New("the feed has skipped to the horizon")

// refused returns the error of a response, or moves the position to the horizon if the caller allows that.
func (f *following) refused(resp *Response, tell func(Event) error) error {
	horizon, err := synod.ParseTxID(resp.Header.Get(horizonHeader))
	if !f.SkipGone || resp.Status != http.StatusGone || err != nil || horizon.SeqNo <= f.Since.SeqNo {
		return errorOf(resp)
	}
	err = tell(Event{ID: horizon, Skipped: true})
	if err != nil {
		return &tellError{err}
	}
	f.Since = horizon
	return errSkipped
}

// read passes on the events of one response.
func (f *following) read(body io.Reader, silence *time.Timer, tell func(Event) error) (err error) {
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, DefaultBodyMax)
	var now Event
	for lines.Scan() {
		silence.Reset(silenceMax)
		name, value, _ := strings.Cut(lines.Text(), ": ")
		switch name {
		case "id":
			if now.ID, err = synod.ParseTxID(value); err != nil {
				return fmt.Errorf("a feed's event: %w", err)
			}
		case "data":
			now.Data = json.RawMessage(value)
		case "":
			reason, ends := strings.CutPrefix(value, "this feed ends: ")
			if ends {
				return f.ended(reason)
			}
			if err := f.pass(now, tell); err != nil {
				return &tellError{err}
			}
			now = Event{}
		}
	}
	return lines.Err()
}

// pass tells an event, and then moves the position.
func (f *following) pass(e Event, tell func(Event) error) error {
	moves := !e.ID.IsZero() && e.ID != f.Since
	if e.Data != nil || moves && f.Positions {
		if err := tell(e); err != nil {
			return err
		}
	}
	if moves {
		f.Since = e.ID
		f.ends = 0
	}
	return nil
}

// errFeedEnded is no outage: the service has ended a feed, and further connections either work or end Follow with the cause.
var errFeedEnded = errors.New("the service has ended the feed")

// ended returns a *synod.Error if no other connection is worth a try. A caller without access is refused there.
func (f *following) ended(reason string) error {
	code, message, _ := strings.Cut(reason, ": ")
	if code == synod.CodeInvalidAuthenticationInfo { // any number of tokens can expire on an idle feed
		return errFeedEnded
	}
	if !f.Strict {
		return nil // this can go on forever, so it deserves the warning of an outage
	}
	f.ends++
	if f.ends < endsMax {
		return errFeedEnded
	}
	return synod.Errorf(http.StatusInternalServerError, code, "%s", message)
}
