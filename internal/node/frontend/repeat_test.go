package frontend_test

import (
	"strconv"
	"testing"

	"synod"
	"synod/app"
	"synod/app/apptest"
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
	})
	a.Put("/add", increment)
	a.Post("/other", increment)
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
