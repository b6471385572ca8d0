package frontend_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/app/apptest"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/idempotency"
	"synod/internal/node/memory"
	"synod/internal/store/tables"
)

const (
	keyHeader = "idempotency-key"
	txHeader  = "x-ms-ccf-transaction-id"
	longKey   = "0123456789abcdef"
)

// increment adds one to a counter, and responds with its value.
func increment(c *app.Context) error {
	v, _ := c.Tx().Get("counter", []byte("n"))
	n, _ := strconv.Atoi(string(v))
	c.Tx().Put("counter", []byte("n"), []byte(strconv.Itoa(n+1)))
	c.Text(strconv.Itoa(n + 1))
	return nil
}

func TestRepeatGetsTheFirstResponse(t *testing.T) {
	a := app.New("counter")
	a.Post("/add", func(c *app.Context) error {
		c.Status(201)
		c.SetHeader("location", "/there")
		return increment(c)
	}, app.NoAuth)
	a.Put("/add", increment, app.NoAuth)
	a.Post("/other", increment, app.NoAuth)
	s := apptest.New(t, a)
	c := s.Anybody().With(keyHeader, longKey)
	id := c.Post("/add", "a").Expect(201).ExpectBody("1").ExpectHeader("x-synod-replayed", "").TxID().String()
	s.Anybody().Post("/add", "a").ExpectBody("2")
	for _, key := range []string{longKey, `"` + longKey + `"`} {
		s.Anybody().With(keyHeader, key).With("x-synod-wait", "committed").Post("/add", "a").Expect(201).ExpectBody("1").
			ExpectHeader("location", "/there").ExpectHeader(txHeader, id).ExpectHeader("x-synod-replayed", "true").
			ExpectHeader("x-synod-status", "Committed").ExpectHeader("x-synod-wrote", "")
	}
	for _, r := range []*apptest.Answer{c.Post("/add", "b"), c.Post("/add?q", "a"), c.Post("/other", "a"), c.Put("/add", "a")} {
		r.ExpectError(422, synod.CodeIdempotencyKeyReused)
	}
	s.Anybody().With(keyHeader, longKey+"2").With("x-synod-retry", "0").Post("/add", "a").ExpectBody("3")
	c.With("x-synod-retry", "soon").Post("/add", "a").ExpectError(400, synod.CodeInvalidHeaderValue)
}

func TestKeysBelongToTheirCaller(t *testing.T) {
	const issuer, other = "https://issuer.example", "https://other.example"
	a := app.New("counter")
	named := app.Custom("named", func(c *app.Context) (any, error) {
		if name := c.Request.Header.Get("x-name"); name != "" {
			return name, nil
		}
		return nil, errors.New("no name")
	})
	a.Post("/add", increment, app.AllOf(app.UserCert, app.JWT), app.UserCOSE, app.UserCert, app.JWT, app.AnyCert, named, app.NoAuth)
	s := apptest.New(t, a, apptest.WithUser("ann", nil), apptest.WithUser("bob", nil), apptest.WithUser("eve", nil),
		apptest.WithIssuer(issuer), apptest.WithIssuer(other))
	strangers := []*apptest.Client{s.Stranger(), s.Stranger()}
	for range 2 {
		sub := func(name string) map[string]any { return map[string]any{"sub": name} }
		for i, c := range []*apptest.Client{
			s.As("ann"), s.As("bob"), s.As("eve").Signed("add", app.COSEHeaders{MsgType: "ccf.msg.type", CreatedAt: "ccf.msg.created_at"}), strangers[0], strangers[1], s.Anybody(),
			s.Anybody().WithToken(issuer, sub("ann")), s.Anybody().WithToken(issuer, sub("bob")),
			s.Anybody().WithToken(other, sub("ann")), s.Anybody().WithToken(issuer, sub("")),
			s.As("ann").WithToken(issuer, sub("ann")), s.As("ann").WithToken(issuer, sub("bob")),
			s.Anybody().With("x-name", "ann"), s.Anybody().With("x-name", "bob"),
		} {
			c.With(keyHeader, longKey).Post("/add", "a").ExpectBody(strconv.Itoa(i + 1))
		}
		s.Advance(time.Minute) // tokens and signed messages get other bytes
	}
	s.As("eve").Signed("add", app.COSEHeaders{MsgType: "ccf.msg.type", CreatedAt: "ccf.msg.created_at"}).With(keyHeader, longKey).Post("/add", "b").ExpectError(422, synod.CodeIdempotencyKeyReused)
	s.As("eve").Signed("sub", app.COSEHeaders{MsgType: "ccf.msg.type", CreatedAt: "ccf.msg.created_at"}).With(keyHeader, longKey).Post("/add", "a").ExpectError(422, synod.CodeIdempotencyKeyReused)
}

func TestRepeatIsAuthenticatedAgain(t *testing.T) {
	a := app.New("counter")
	a.Post("/add", increment, app.UserCert)
	s := apptest.New(t, a, apptest.WithUser("ann", nil))
	c := s.As("ann").With(keyHeader, "1")
	c.Post("/add", nil).ExpectBody("1")
	c.Post("/add", nil).ExpectBody("1")
	s.Write(func(tx app.Tx) { tx.Clear(tables.UserCerts) })
	c.With("x-synod-wait", "committed").Post("/add", nil).Expect(401).ExpectHeader("x-synod-wrote", "nothing")
}

func TestGuessableKeyRunsOnceAndShowsNothing(t *testing.T) {
	a := app.New("counter")
	a.Post("/add", increment, app.NoAuth)
	a.Post("/own", func(c *app.Context) error {
		key := []byte(c.Request.Header.Get(keyHeader))
		if c.Tx().Has("seen", key) {
			c.Text("seen")
			return nil
		}
		c.Tx().Put("seen", key, nil)
		return increment(c)
	}, app.NoAuth)
	c := apptest.New(t, a).Anybody().With(keyHeader, "1")
	c.Post("/add", "a").ExpectBody("1")
	c.Post("/add", "a").ExpectError(409, synod.CodeIdempotencyKeyTooShort).ExpectHeader(txHeader, "")
	c.Post("/add", "b").ExpectBody("2")
	c.Post("/own", "a").ExpectBody("3")
	c.Post("/own", "a").ExpectBody("seen")
}

func TestRepeatOfUnusualResponses(t *testing.T) {
	a := app.New("counter")
	then := func(path string, f func(c *app.Context) error) {
		a.Post(path, func(c *app.Context) error { return errors.Join(increment(c), f(c)) }, app.NoAuth)
	}
	then("/final", func(c *app.Context) error { c.SetFinalHeader("location", "/at/{txid}"); return nil })
	then("/ordered", func(c *app.Context) error {
		c.OnOrdered(func(id synod.TxID) error { c.Text(id.String()); return nil })
		return nil
	})
	then("/ordered/fails", func(c *app.Context) error {
		c.OnOrdered(func(synod.TxID) error { return errors.New("late") })
		return nil
	})
	then("/kept", func(c *app.Context) error { c.SetApplyWrites(true); return synod.Errorf(418, "Teapot", "kept") })
	then("/empty", func(c *app.Context) error { *c.Response() = app.Response{}; return nil })
	then("/large", func(c *app.Context) error { c.Text(strings.Repeat("x", idempotency.ResponseMax)); return nil })
	then("/stream", func(c *app.Context) error {
		c.Response().Stream = func(context.Context, func([]byte) error) error { return nil }
		return nil
	})
	then("/dropped", func(*app.Context) error { return synod.Errorf(418, "Teapot", "dropped") })
	then("/count", func(*app.Context) error { return nil })
	s := apptest.New(t, a)
	twice := func(path string) (first, second *apptest.Answer) {
		c := s.Anybody().With(keyHeader, longKey+path).With("x-synod-wait", "committed")
		first = c.Post(path, nil).ExpectHeader("x-synod-status", "Committed")
		return first, c.Post(path, nil).ExpectHeader("x-synod-status", "Committed").ExpectHeader(txHeader, first.Header(txHeader))
	}
	for path, status := range map[string]int{"/final": 200, "/ordered": 200, "/ordered/fails": 500, "/kept": 418, "/empty": 204} {
		first, second := twice(path)
		second.Expect(status).ExpectBody(first.Expect(status).Body()).ExpectHeader("x-synod-replayed", "true")
		if path == "/final" {
			second.ExpectHeader("location", "/at/"+first.Header(txHeader))
		}
	}
	for _, path := range []string{"/large", "/stream"} {
		first, second := twice(path)
		first.Expect(200)
		second.ExpectError(409, synod.CodeResponseNotKept).ExpectHeader("x-synod-wrote", "")
	}
	_, second := twice("/dropped")
	second.Expect(418).ExpectHeader("x-synod-replayed", "").ExpectHeader("x-synod-wrote", "nothing")
	s.Anybody().Post("/count", nil).ExpectBody("8")
}

// The handler reads nothing, so only the key's row can make the two requests conflict.
func TestConcurrentDuplicatesWriteOnce(t *testing.T) {
	a := app.New("blind")
	runs := 0
	var meanwhile func()
	a.Post("/put", func(c *app.Context) error {
		runs++
		c.Tx().Put("rows", []byte("k"), nil)
		c.Text(strconv.Itoa(runs))
		if f := meanwhile; f != nil {
			meanwhile = nil
			f()
		}
		return nil
	}, app.NoAuth)
	s := apptest.New(t, a)
	put := func(key string) *apptest.Answer { return s.Anybody().With(keyHeader, longKey+key).Post("/put", nil) }
	meanwhile = func() { put("a").ExpectBody("2") }
	put("a").ExpectBody("2").ExpectHeader("x-synod-replayed", "true")
	// Other keys do not conflict.
	meanwhile = func() { put("b").ExpectBody("4") }
	put("c").ExpectBody("3")
}

func TestApplicationCannotUseTheRecords(t *testing.T) {
	const table = tables.Idempotency
	a := app.New("curious")
	a.Post("/add", increment, app.NoAuth)
	a.Post("/read", func(c *app.Context) error {
		n := c.Tx().Len(table)
		c.Tx().ForEach(table, func(_, _ []byte) bool { n++; return true })
		c.Text(strconv.Itoa(n))
		return nil
	}, app.NoAuth)
	a.Post("/write", func(c *app.Context) error { c.Tx().Put(table, []byte("k"), nil); return nil }, app.NoAuth)
	a.Post("/delete", func(c *app.Context) error { c.Tx().Delete(table, []byte("k")); return nil }, app.NoAuth)
	a.Post("/index", func(c *app.Context) error { return c.Node().InstallIndex(app.Index{Name: "i", Map: table}) }, app.NoAuth)
	var id synod.TxID
	a.Get("/past", func(c *app.Context) error {
		state, err := c.Node().History().State(id)
		if err != nil {
			return err
		}
		return c.Node().History().At(id.SeqNo, []string{table, "counter"}, func(r app.Reader) error {
			c.Text(fmt.Sprint(state.Len(table), r.Len(table), state.Len("counter"), r.Len("counter")))
			return nil
		})
	}, app.NoAuth).ReadOnly()
	s := apptest.New(t, a)
	id = s.Anybody().With(keyHeader, longKey).Post("/add", nil).Committed().TxID()
	for _, c := range []*apptest.Client{s.Anybody(), s.Anybody().With(keyHeader, longKey+"2")} {
		c.Post("/read", nil).ExpectBody("0")
		c.Post("/write", nil).ExpectError(403, synod.CodeAuthorizationFailed)
		c.Post("/delete", nil).ExpectError(403, synod.CodeAuthorizationFailed)
		c.Post("/index", nil).Expect(500)
	}
	past := s.Anybody().Get("/past")
	for strings.Contains(past.Body(), app.ErrNotYet.Error()) {
		runtime.Gosched()
		past = s.Anybody().Get("/past")
	}
	past.ExpectBody("0 0 1 1")
}

func TestCallerWhoHoldsMostLosesItsKeys(t *testing.T) {
	tier.Check(t)
	a := app.New("counter")
	large := []byte(strings.Repeat("x", idempotency.ResponseMax-100))
	a.Post("/add", increment, app.UserCert)
	a.Post("/large", func(c *app.Context) error {
		defer c.Bytes("text/plain", large)
		return increment(c)
	}, app.UserCert)
	s := apptest.New(t, a, apptest.WithUser("ann", nil), apptest.WithUser("bob", nil))
	ann := s.As("ann").With("x-synod-retry", "1")
	ann.With(keyHeader, "0").Post("/add", nil).ExpectBody("1")
	bob := s.As("bob").With(keyHeader, "0")
	first := bob.Post("/add", nil).TxID()
	retry := bob.With("x-synod-retry", fmt.Sprint(first.SeqNo))
	for i := 1; retry.Post("/add", nil).Status() == 200; i++ {
		if i > 4*int(memory.Large().Records)/len(large) {
			t.Fatal("the first key is never forgotten")
		}
		bob.With(keyHeader, strconv.Itoa(i)).With("x-synod-wait", "committed").Post("/large", nil)
	}
	retry.Post("/add", nil).ExpectError(410, synod.CodeIdempotencyKeyExpired)
	ann.With(keyHeader, "0").Post("/add", nil).ExpectBody("1")
}

// A repeat does not reach the handler, which may be the one that authenticates.
func TestRepeatNeedsTheCredentialsThatTheHandlerSaw(t *testing.T) {
	const issuer = "https://issuer.example"
	type account struct{ name string }
	a := app.New("counter")
	a.Post("/open", increment, app.NoAuth)
	a.Post("/opaque", increment, app.Custom("opaque", func(c *app.Context) (any, error) { return account{c.Request.Header.Get("authorization")}, nil }))
	a.Post("/token", increment, app.JWT)
	s := apptest.New(t, a, apptest.WithIssuer(issuer))
	with := func(name, value string) *apptest.Client { return s.Anybody().With(name, value) }
	token := func(id string) *apptest.Client {
		return s.Anybody().WithToken(issuer, map[string]any{"sub": "", "client_id": id})
	}
	for i, x := range []struct {
		path         string
		first, other *apptest.Client
	}{
		{"/open", with("authorization", "Basic ann"), with("authorization", "Basic eve")},
		{"/open", with("x-api-key", "ann"), s.Anybody()},
		{"/open", with("cookie", "id=ann"), with("cookie", "id=eve")},
		{"/open", s.Stranger(), s.Stranger()},
		{"/opaque", with("authorization", "ann"), with("authorization", "eve")},
		{"/token", token("ann"), token("eve")},
	} {
		key, want := fmt.Sprint("order-2026-0000-", i), strconv.Itoa(i+1)
		x.first.With(keyHeader, key).Post(x.path, "a").ExpectBody(want)
		x.other.With(keyHeader, key).Post(x.path, "a").ExpectError(422, synod.CodeIdempotencyKeyReused)
		x.first.With(keyHeader, `"`+key+`"`).With("traceparent", "new").Post(x.path, "a").ExpectBody(want)
	}
}

// Applications publish signed messages, and anybody can send one again.
func TestSignedMessageDoesNotProtectAShortKey(t *testing.T) {
	a := app.New("counter")
	a.Post("/add", increment, app.UserCOSE)
	s := apptest.New(t, a, apptest.WithUser("ann", nil))
	c := s.As("ann").Signed("add", app.COSEHeaders{MsgType: "ccf.msg.type", CreatedAt: "ccf.msg.created_at"}).With(keyHeader, "1")
	c.Post("/add", "a").ExpectBody("1")
	c.Post("/add", "a").ExpectError(409, synod.CodeIdempotencyKeyTooShort)
}
