package app_test

import (
	"testing"

	"synod/app"
	"synod/app/apptest"
)

func TestEachCallOfNextIsARequestOfItsOwn(t *testing.T) {
	const table = "public:text"
	key := []byte("k")
	a := app.New("steps")
	a.Post("/add", func(c *app.Context) error {
		text, _ := c.Tx().Get(table, key)
		c.Tx().Put(table, key, []byte(string(text)+string(c.Request.Body)))
		return nil
	}, app.NoAuth)
	var responses []*app.Response
	a.Intercept(func(req *app.Request, next func(*app.Request) *app.Response) *app.Response {
		for i, header := range []app.Header{
			{{Name: "idempotency-key", Value: "the key of the first call"}},
			{{Name: "x-synod-wait", Value: "ordered"}},
			{{Name: "x-synod-wait", Value: "wrong"}},
			nil,
		} {
			step := *req
			step.Header = header
			step.Body = req.Body[i : i+1]
			responses = append(responses, next(&step))
		}
		return &app.Response{}
	})
	s := apptest.New(t, a)
	s.Interrupt(1, func(tx app.Tx) { tx.Put(table, key, []byte("conflict ")) })
	s.Anybody().Post("/add", "abcd").Expect(200)

	ids := map[string]bool{}
	for i, want := range []struct {
		status int
		waited string
	}{{204, "Committed"}, {204, ""}, {400, ""}, {204, "Committed"}} {
		got := responses[i]
		ids[got.Header.Get(app.TransactionHeader)] = true
		if got.Status != want.status || got.Header.Get("x-synod-status") != want.waited {
			t.Errorf("call %d: %d %v", i+1, got.Status, got.Header)
		}
	}
	s.Read(func(tx app.Tx) {
		if text, _ := tx.Get(table, key); string(text) != "conflict abd" || len(ids) != len(responses) {
			t.Errorf("the calls wrote %q, as %v", text, ids)
		}
	})
}
