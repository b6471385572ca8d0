package frontend

import (
	"context"
	"errors"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
)

// hourly responds with a stream that never ends by itself.
func hourly(c *app.Context) error {
	c.Response().Stream = func(_ context.Context, send func([]byte) error) error {
		for {
			if err := send([]byte("still here")); err != nil {
				return err
			}
			time.Sleep(time.Hour)
		}
	}
	c.Status(200)
	return nil
}

// TestStreamEndsWithCertificate: a caller's certificate runs out while it is being
// handled, and nothing is committed meanwhile.
func TestStreamEndsWithCertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 1, nil)
		c := s.dial(t, "n1")
		c.hs.ClientCert = clientCert(t) // for another 23 hours
		resp := c.do("GET /app/hourly")
		if resp.Status != 200 || resp.Stream == nil {
			t.Fatalf("got %d %s", resp.Status, resp.Body)
		}
		sent := 0
		err := resp.Stream(t.Context(), func([]byte) error { sent++; return nil })
		if err == nil || !strings.Contains(reasonOf(err), "Not After") || sent < 22 || sent > 24 {
			t.Errorf("it ended after %d hours: %v", sent, err)
		}
	})
}

// TestFeedGoesOn: the caller still has its right when something was committed.
func TestFeedGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 1, nil)
		c := s.dial(t, "n1")
		c.hs.ClientCert = clientCert(t)
		resp := c.do("GET /app/feed")
		if resp.Status != 200 || resp.Stream == nil {
			t.Fatalf("got %d %s", resp.Status, resp.Body)
		}
		enough, sent := errors.New("enough"), 0
		err := resp.Stream(t.Context(), func([]byte) error {
			s.dial(t, "n1").do("POST /app/put?k=a&v=1")
			s.commit()
			if sent++; sent == 3 {
				return enough
			}
			return nil
		})
		if !errors.Is(err, enough) {
			t.Errorf("after %d events: %v", sent, err)
		}
	})
}

// Forged tables may have allowed the feed, so the usual pause between two checks does not apply.
func TestFeedIsCheckedAfterRollback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 1, nil)
		c := s.dial(t, "n1")
		c.hs.ClientCert = clientCert(t)
		resp := c.do("GET /app/feed")
		if resp.Status != 200 || resp.Stream == nil {
			t.Fatalf("got %d %s", resp.Status, resp.Body)
		}
		store := s.nodes["n1"].store
		ws := &kv.WriteSet{Maps: []kv.MapWrites{{Name: "public:records", Writes: []kv.Write{{Key: []byte("no feeds")}}}}}
		kept := synod.TxID{View: store.Tip().View, SeqNo: store.Tip().SeqNo + 1}
		if err := errors.Join(store.Commit(ws, kept), store.Commit(ws, synod.TxID{View: kept.View, SeqNo: kept.SeqNo + 1})); err != nil {
			t.Fatal(err)
		}
		store.Rollback(kept)
		var got string
		_ = resp.Stream(t.Context(), func(b []byte) error { got = string(b); return errors.New("enough") })
		if !strings.Contains(got, "this feed ends") {
			t.Errorf("got %q, want the end of the feed", got)
		}
	})
}

// An application's error is for its caller, and the log for the host.
func TestErrorOfFeedIsNotLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 1, nil)
		var log strings.Builder
		s.nodes["n1"].cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
		c := s.dial(t, "n1")
		c.hs.ClientCert = clientCert(t)
		resp := c.do("GET /app/feed")
		if resp.Status != 200 || resp.Stream == nil {
			t.Fatalf("got %d %s", resp.Status, resp.Body)
		}
		s.dial(t, "n1").do("POST /app/put?k=busy&v=alice")
		s.commit()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_ = resp.Stream(ctx, func([]byte) error { return ctx.Err() })
		if got := log.String(); !strings.Contains(got, "right to follow") || strings.Contains(got, "alice") {
			t.Errorf("got the log %q, want a line without the error's text", got)
		}
	})
}

// The host can stop the clock, or delay a request until the right has ended. So commits decide when a
// feed is checked. The host can also keep the application busy.
func TestFeedSendsNoCommitUnchecked(t *testing.T) {
	for name, c := range map[string]struct {
		key    string
		during bool // the commit comes while the handler runs
	}{
		"stopped clock":    {key: "no feeds"},
		"delayed request":  {key: "no feeds", during: true},
		"busy application": {key: "busy"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newService(t, 1, nil)
				n, stopped := s.nodes["n1"], time.Now()
				revoke := func() {
					s.dial(t, "n1").do("POST /app/put?v=1&k=" + url.QueryEscape(c.key))
					s.commit()
				}
				if c.key != "busy" {
					n.cfg.Now = func() time.Time { return stopped }
				}
				if c.during {
					feed, _ := n.mounts["/app"].router.match("GET", "/feed")
					handler := feed.Endpoint.Handler
					feed.Endpoint.Handler = func(c *app.Context) error {
						feed.Endpoint.Handler = handler
						defer revoke()
						return handler(c)
					}
				}
				caller := s.dial(t, "n1")
				caller.hs.ClientCert = clientCert(t)
				resp := caller.do("GET /app/feed")
				if resp.Status != 200 || resp.Stream == nil {
					t.Fatalf("got %d %s", resp.Status, resp.Body)
				}
				if !c.during {
					revoke()
				}
				time.Sleep(guardEvery)
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				var got string
				_ = resp.Stream(ctx, func(b []byte) error { got = string(b); return errors.New("enough") })
				if !strings.Contains(got, "this feed ends") {
					t.Errorf("got %q, want the end of the feed", got)
				}
			})
		})
	}
}

// Older events need no check, so that a feed catches up also if commits are faster than its handler.
func TestOnlyNewerEventsNeedAnotherCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 1, nil)
		n := s.nodes["n1"]
		s.dial(t, "n1").do("POST /app/put?k=a&v=1")
		s.commit()
		before := n.store.Tip()
		feed, _ := n.mounts["/app"].router.match("GET", "/feed")
		handler := feed.Endpoint.Handler
		feed.Endpoint.Handler = func(c *app.Context) error {
			err := handler(c)
			c.Response().Stream = func(_ context.Context, send func([]byte) error) error {
				return errors.Join(send([]byte("id: "+before.String()+"\n")), send([]byte("id: "+n.store.Tip().String()+"\n")))
			}
			return err
		}
		c := s.dial(t, "n1")
		c.hs.ClientCert = clientCert(t)
		resp := c.do("GET /app/feed")
		s.dial(t, "n1").do("POST /app/put?k=no+feeds&v=1")
		s.commit()
		var got string
		_ = resp.Stream(t.Context(), func(b []byte) error { got += string(b); return nil })
		if want := "id: " + before.String() + "\n: this feed ends"; !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q and a reason", got, want)
		}
	})
}

// The rows are older than the feed, so it ends at its next regular check. It stays ended, also if
// the stream ignores the error.
func TestFeedThatCatchesUpEndsAfterADeploy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 1, nil)
		deployed := app.Feed{Maps: []string{"m"}, EveryRow: true}
		feed, _ := s.nodes["n1"].mounts["/app"].router.match("GET", "/feed")
		feed.Endpoint.Handler = func(c *app.Context) error {
			c.AskOnly()
			c.Response().Stream = func(_ context.Context, send func([]byte) error) error {
				row := []byte("id: 2.1\ndata: a row\n\n")
				return errors.Join(send(row), send(row))
			}
			return app.ServeChanges(c, deployed)
		}
		caller := s.dial(t, "n1")
		caller.hs.ClientCert = clientCert(t)
		caller.do("POST /app/put?k=row")
		s.commit()
		resp := caller.do("GET /app/feed")
		deployed.Event = func(*app.Context, *app.State) (any, error) { return "an event", nil }
		caller.do("POST /app/put?k=deploy")
		s.commit()
		pass(guardEvery)
		var got string
		err := resp.Stream(t.Context(), func(b []byte) error {
			got += string(b)
			return nil
		})
		if err != nil || !strings.HasPrefix(got, ": this feed ends") {
			t.Errorf("got %q, %v; want only the end of the feed", got, err)
		}
	})
}
