package apptest_test

import (
	"encoding/binary"
	"testing"

	"synod"
	"synod/app"
	"synod/app/apptest"
)

// TestPanicFailsOnlyItsRequest has a user send what the application did not expect, in all places where
// its code runs: the request fails, and the node goes on.
func TestPanicFailsOnlyItsRequest(t *testing.T) {
	a := app.New("careless")
	number := func(b []byte) uint64 { return binary.BigEndian.Uint64(b) } // panics if they are fewer
	told := make(chan uint64, 8)
	a.IndexBy("numbers", "records", func(w app.Write) [][]byte { told <- number(w.Value); return nil })
	a.Post("/put", func(c *app.Context) error {
		c.Tx().Put("records", []byte("k"), c.Request.Body)
		return nil
	})
	a.Post("/handler", func(c *app.Context) error {
		c.Tx().Put("records", []byte("k"), c.Request.Body)
		number(c.Request.Body)
		return nil
	})
	a.Get("/visit", func(c *app.Context) error {
		c.Tx().ForEach("records", func(_, value []byte) bool { return number(value) > 0 })
		return nil
	}).ReadOnly()
	a.Post("/ordered", func(c *app.Context) error {
		c.Tx().Put("records", []byte("k"), c.Request.Body)
		c.OnOrdered(func(synod.TxID) error { number(c.Request.Body); return nil })
		return nil
	})
	s := apptest.New(t, a)
	c := s.Anybody()
	bad, good := "x", "\x00\x00\x00\x00\x00\x00\x00\x07"

	c.Post("/put", bad).Expect(204).Committed()
	c.Post("/handler", bad).ExpectError(500, synod.CodeInternalError)
	c.Get("/visit").ExpectError(500, synod.CodeInternalError)
	c.Post("/ordered", bad).ExpectError(500, synod.CodeInternalError)
	c.Post("/put", good).Expect(204).Committed()
	c.Get("/visit").Expect(204)
	if n := <-told; n != 7 {
		t.Errorf("the index was told of %d", n)
	}
}
