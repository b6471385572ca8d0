package client

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
)

func TestOnlyAStrictFollowerGivesUp(t *testing.T) {
	t.Parallel()
	const (
		events  = "text/event-stream"
		expired = "id: 2.1\n\n: this feed ends: InvalidAuthenticationInfo: The token has expired.\n\n"
		failed  = ": this feed ends: InternalError: No event.\n\n"
	)
	for name, c := range map[string]struct {
		strict                  bool
		contentType, body, want string
	}{
		"an event fails":                     {false, events, failed, "EOF"},
		"no feed for a while":                {false, "text/plain", "maintenance", "EOF"},
		"strict, tokens end on an idle feed": {true, events, expired, "EOF"},
		"strict, an event fails":             {true, events, failed, "No event."},
		"strict, no feed":                    {true, "text/plain", "maintenance", "is no feed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newService(t)
			var connections atomic.Int32
			node := s.only("http/1.1", func(w http.ResponseWriter, _ *http.Request) {
				if connections.Add(1) > endsMax {
					w.Header().Set("content-type", events)
					_, _ = io.WriteString(w, "id: 2.2\ndata: {}\n\n")
					return
				}
				w.Header().Set("content-type", c.contentType)
				_, _ = io.WriteString(w, c.body)
			})
			feed := Feed{Path: "/app/events", Strict: c.strict}
			err := s.dial(node.URL).Follow(t.Context(), feed, func(Event) error { return io.EOF })
			if !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
		})
	}
}

func TestAnnouncedEndOfAFeedIsNoOutage(t *testing.T) {
	for _, c := range []struct {
		strict, warns bool
		code          string
	}{
		{false, false, synod.CodeInvalidAuthenticationInfo},
		{true, false, synod.CodeInvalidAuthenticationInfo},
		{true, false, synod.CodeInternalError},
		{false, true, synod.CodeInternalError}, // no error ever tells this caller
	} {
		var log strings.Builder
		s := &Service{o: &options{}}
		testkit.NoError(t, WithLogger(slog.New(slog.NewTextHandler(&log, nil)))(s.o))
		f := following{Feed: Feed{Strict: c.strict}}
		s.logFailure(t.Context(), &url.URL{Host: "node"}, cmp.Or(f.ended(c.code+": No."), io.ErrUnexpectedEOF))
		if warned := log.Len() > 0; warned != c.warns {
			t.Errorf("%+v: got the log %q", c, &log)
		}
	}
}

func TestFeedSkipsToTheHorizonOnlyIfAsked(t *testing.T) {
	t.Parallel()
	s := newService(t)
	node := s.only("http/1.1", func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("last-event-id") != "2.40" {
			w.Header().Set(horizonHeader, "2.40")
			w.WriteHeader(http.StatusGone)
			return
		}
		w.Header().Set("content-type", "text/event-stream")
		_, _ = io.WriteString(w, "id: 2.41\ndata: {}\n\n")
	})
	feed := Feed{Path: "/app/events", FromStart: true}
	err := s.dial(node.URL).Follow(t.Context(), feed, func(Event) error { return io.EOF })
	if !strings.Contains(fmt.Sprint(err), "410") {
		t.Errorf("got %v, want 410", err)
	}
	feed.SkipGone = true
	var skipped synod.TxID
	err = s.dial(node.URL).Follow(t.Context(), feed, func(e Event) error {
		if e.Skipped {
			skipped = e.ID
			return nil
		}
		return fmt.Errorf("event %s", e.ID)
	})
	if fmt.Sprint(err) != "event 2.41" || skipped.SeqNo != 40 {
		t.Errorf("got %v after the horizon %s, want the event 2.41 after 2.40", err, skipped)
	}
}
