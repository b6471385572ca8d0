package frontend

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/ctxtime"
	"synod/internal/node/auth"
	"synod/internal/store/kv"
)

// guardEvery is the time between two checks of a stream's caller if nothing is committed.
// It is also the pause after a check that had no result.
const guardEvery = time.Second

// eventAttemptsMax is how often a script's event function runs while the memory for scripts is full.
// Then the feed ends with that reason, because the event may never fit.
const eventAttemptsMax = 10

// guard ends a stream when its caller has lost the permission, because a stream can last
// for days.
type guard struct {
	x      execution
	caller *app.Context // as accepted at the start
	policy []app.Policy // the policy that accepted the caller; empty if the endpoint accepts everybody

	seen   synod.TxID // last committed transaction at the last check
	looked time.Time
	asked  time.Time  // time of the handler's last run
	since  synod.TxID // the state of that run included this transaction
	epoch  uint64     // of the state that last allowed the stream
	ended  error      // why the stream ends, for the caller
	failed error      // of an event, if the caller must not see it; the stream returns it
}

// guardFeed makes a stream check the permission of its caller.
func (x *execution) guardFeed(c *app.Context, tx *kv.Tx) {
	resp := c.Response()
	if resp.Stream == nil {
		return
	}
	now := x.server.cfg.Now()
	g := &guard{x: *x, caller: c, looked: now, asked: now}
	g.x.snapshot = nil
	g.x.turn = nil
	if tx != nil {
		g.epoch, g.seen, g.since = tx.Epoch(), tx.ReadVersion(), tx.ReadVersion()
	}
	for _, p := range c.Endpoint.Policies {
		if c.Caller != nil && p.Name() == c.Caller.Policy {
			g.policy = append(g.policy, p)
		}
	}
	c.SetPresent(g.present)
	stream := resp.Stream
	resp.Stream = func(ctx context.Context, send func([]byte) error) error {
		err := stream(ctx, func(b []byte) error {
			if g.ended == nil {
				g.ended = untilDecided(ctx, func() error { return g.checkAccess(ctx, b) })
			}
			if g.ended != nil {
				return g.ended
			}
			return send(b)
		})
		// If a ledger file is missing or damaged, the client must not reconnect for ever.
		lasting, isShown := errors.AsType[*synod.Error](err)
		if g.ended == nil && isShown && lasting.Code != synod.CodeHistoryNotReady {
			g.ended, g.failed = lasting, err
		}
		if g.ended == nil || c.FeedMaps() == nil {
			return err
		}
		err = send([]byte(": this feed ends: " + strings.ReplaceAll(reasonOf(g.ended), "\n", " ") + "\n\n"))
		return cmp.Or(g.failed, err)
	}
}

// reasonOf returns the text of an error, with the texts of the policies if it has them.
func reasonOf(err error) string {
	text := asError(err).Error()
	for _, d := range asError(err).Details {
		text += " " + d.Message
	}
	return text
}

// errUndecided means that a feed's handler could not respond at the moment.
var errUndecided = errors.New("the right to follow the feed could not be checked")

// untilDecided repeats a check while the application is busy, because the host can keep it busy.
func untilDecided(ctx context.Context, check func() error) error {
	for {
		err := check()
		if !errors.Is(err, errUndecided) {
			return err
		}
		if ctxtime.Sleep(ctx, guardEvery) != nil {
			return err
		}
	}
}

// covers reports whether the handler's last run has seen the transaction of an event. A later event
// needs a new run, however little time has passed: the host can stop the clock.
func (g *guard) covers(event []byte) bool {
	line, _, _ := bytes.Cut(event, []byte("\n"))
	text, ok := bytes.CutPrefix(line, []byte("id: "))
	id, err := synod.ParseTxID(string(text))
	return ok && err == nil && id.SeqNo <= g.since.SeqNo
}

// present is the feed's app.Present. The right, the caller's data and the code of an event all come
// from one state. That state is taken after the event's transaction was read, so a forged state that
// has been replaced never sees it.
func (g *guard) present(ctx context.Context, use func(*app.Context) error) error {
	var failed error
	attempts := 0
	g.ended = untilDecided(ctx, func() error {
		failed = nil
		err := g.ask(ctx, false, func(c *app.Context) { failed = use(c) })
		if failed == nil || !g.caller.Endpoint.Script || asError(failed).Code != synod.CodeNodeBusy {
			return err
		}
		attempts++
		if attempts < eventAttemptsMax {
			return errUndecided
		}
		return nil
	})
	shown, isShown := errors.AsType[*synod.Error](failed)
	switch {
	case isShown:
		g.ended = shown
	case failed != nil && ctx.Err() == nil:
		g.endWithoutDetails(ctx, failed)
	}
	return cmp.Or(g.ended, failed)
}

// endWithoutDetails ends a feed after an error whose text can quote another caller's row. Without any
// reason, a follower would take the end for a lost connection, and never report it.
func (g *guard) endWithoutDetails(ctx context.Context, failed error) {
	g.failed = failed
	g.ended = synod.Errorf(500, synod.CodeInternalError, "The feed's event function has failed. Resume when the application is corrected.")
	e := g.caller.Endpoint
	line := fmt.Sprintf("The event function of %s %s%s has failed", e.Method, g.x.mount.Prefix, e.Path)
	g.x.server.cfg.Logger.LogAttrs(ctx, slog.LevelInfo, line, slog.String("tag", "app"))
}

// checkAccess returns nil if the caller may get the next part of the stream, and otherwise the reason.
// It checks the certificate, the token and the tables again after each commit.
func (g *guard) checkAccess(ctx context.Context, part []byte) error {
	s := g.x.server
	now, committed := s.cfg.Now(), s.cfg.Replica.Committed()
	epoch := s.cfg.Store.Epoch()
	replaced := epoch != g.epoch // forged tables may have allowed the stream, so nothing passes unchecked
	g.epoch = epoch
	ask := g.caller.FeedMaps() != nil && (replaced || committed != g.since && (now.Sub(g.asked) >= guardEvery || !g.covers(part)))
	if !ask && !replaced && committed == g.seen && now.Sub(g.looked) < guardEvery {
		return nil
	}
	g.seen, g.looked = committed, now
	if len(g.policy) > 0 {
		tx := s.cfg.Store.Begin()
		defer tx.Release()
		c := g.x.newContext(ctx, &app.Match{Endpoint: g.caller.Endpoint, Params: g.caller.Params()}, tx)
		if _, err := auth.Authenticate(c, g.policy, now, g.x.sess.cache); err != nil {
			return s.publicError(ctx, err)
		}
	}
	if !ask {
		return nil
	}
	return g.ask(ctx, replaced, func(*app.Context) {})
}

// ask calls allowed if the feed's handler still accepts the caller. For a busy handler it returns
// errUndecided, unless the state was replaced.
func (g *guard) ask(ctx context.Context, replaced bool, allowed func(*app.Context)) error {
	defer g.x.leavePlace()
	err := untilDecided(ctx, func() error { return g.waitForPlace(ctx) })
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	s := g.x.server
	g.since, g.asked = s.cfg.Replica.Committed(), s.cfg.Now()
	err = g.rerunHandler(ctx, g.asked, allowed)
	if err == nil {
		return nil
	}
	if !replaced && (asError(err).Status == http.StatusServiceUnavailable || errors.Is(err, kv.ErrConflict)) {
		// An application's text can be private.
		s.cfg.Logger.LogAttrs(ctx, slog.LevelInfo, "failed to check the right to follow a feed; retrying", slog.Int("status", asError(err).Status))
		g.since = synod.TxID{}
		return errUndecided
	}
	return err
}

// waitForPlace lets the handler wait like a request, because it computes like one. A full queue
// does not end the stream.
func (g *guard) waitForPlace(ctx context.Context) error {
	queued := g.x.takePlace(g.caller.Endpoint, g.x.caller)
	if queued == nil {
		return nil
	}
	placed := g.x.ticket.wait(ctx)
	if !placed {
		g.x.leavePlace()
		return errUndecided
	}
	return nil
}

// rerunHandler runs the current handler of a feed again. It checks whether the handler
// still lets the caller follow the same feed, and then calls allowed in the same transaction.
func (g *guard) rerunHandler(ctx context.Context, now time.Time, allowed func(*app.Context)) error {
	match, tx, err := g.x.find()
	if tx == nil {
		tx = g.x.server.cfg.Store.Begin()
	}
	defer tx.Release()
	if err != nil {
		return g.x.server.publicError(ctx, err)
	}
	if match == nil || match.Endpoint == nil {
		return synod.Errorf(404, synod.CodeResourceNotFound, "Unknown path: %s.", g.x.path)
	}
	c := g.x.newContext(ctx, match, tx)
	c.AskOnly()
	if c.Caller, err = auth.Authenticate(c, match.Endpoint.Policies, now, g.x.sess.cache); err == nil {
		err = match.Endpoint.Authorized(c)
	}
	if err == nil {
		err = match.Endpoint.Handler(c)
	}
	switch status := c.Response().Status; {
	case errors.Is(err, kv.ErrConflict):
		return err
	case err != nil:
		return g.x.server.withoutText(c, g.x.server.publicError(ctx, err))
	case c.FeedMaps() == nil:
		return synod.Errorf(status, synod.CodeAuthorizationFailed, "The endpoint now returns status %d.", status)
	case !slices.Equal(c.FeedMaps(), g.caller.FeedMaps()):
		return synod.Errorf(409, synod.CodeAuthorizationFailed, "The endpoint now reports other tables: open the feed again.")
	case c.FeedMakesEvents() != g.caller.FeedMakesEvents():
		return synod.Errorf(409, synod.CodeAuthorizationFailed, "The endpoint now sends other events: open the feed again.")
	}
	allowed(c)
	return nil
}
