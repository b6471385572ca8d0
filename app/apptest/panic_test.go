package apptest_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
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
	a.Post("/install", func(c *app.Context) error {
		return c.Node().InstallIndex(app.Index{Name: "numbers", Map: "records", Apply: func(_ synod.TxID, writes []app.Write) {
			told <- number(writes[0].Value)
		}})
	}, app.NoAuth).ReadOnly()
	a.Post("/put", func(c *app.Context) error {
		c.Tx().Put("records", []byte("k"), c.Request.Body)
		return nil
	}, app.NoAuth)
	a.Post("/handler", func(c *app.Context) error {
		c.Tx().Put("records", []byte("k"), c.Request.Body)
		number(c.Request.Body)
		return nil
	}, app.NoAuth)
	a.Get("/visit", func(c *app.Context) error {
		c.Tx().ForEach("records", func(_, value []byte) bool { return number(value) > 0 })
		return nil
	}, app.NoAuth).ReadOnly()
	a.Post("/ordered", func(c *app.Context) error {
		c.Tx().Put("records", []byte("k"), c.Request.Body)
		c.OnOrdered(func(synod.TxID) error { number(c.Request.Body); return nil })
		return nil
	}, app.NoAuth)
	a.Get("/past", func(c *app.Context) error {
		err := c.Node().History().At(c.Node().Committed().SeqNo, []string{"records"}, func(app.Reader) error { panic("private") })
		if errors.Is(err, app.ErrNotYet) {
			c.Retry("The state is being read")
			return nil
		}
		return err
	}, app.NoAuth).Historical()
	s := apptest.New(t, a)
	c := s.Anybody()
	bad, good := "x", "\x00\x00\x00\x00\x00\x00\x00\x07"

	c.Post("/install", "").Expect(204)
	c.Post("/put", bad).Expect(204).Committed()
	c.Post("/handler", bad).ExpectError(500, synod.CodeInternalError)
	c.Get("/visit").ExpectError(500, synod.CodeInternalError)
	past := c.Get("/past")
	for past.Status() == 202 {
		past = c.Get("/past")
	}
	past.ExpectError(500, synod.CodeInternalError)
	c.Post("/ordered", bad).ExpectError(500, synod.CodeInternalError)
	c.Post("/put", good).Expect(204).Committed()
	c.Get("/visit").Expect(204)
	if n := <-told; n != 7 {
		t.Errorf("the index was told of %d", n)
	}
}

func TestFindNamesTheTransactionThatPanicked(t *testing.T) {
	a := app.New("careless")
	ix := a.IndexBy("second bytes", "records", func(w app.Write) [][]byte { return [][]byte{{w.Value[1]}} }).Version("1")
	a.Post("/put", func(c *app.Context) error {
		c.Tx().Put("records", []byte("k"), c.Request.Body)
		return nil
	}, app.NoAuth)
	var first, bad, last synod.SeqNo
	a.Get("/find", func(c *app.Context) error {
		got, err := ix.Find(c, []byte("b"), 1, last, 0)
		if errors.Is(err, app.ErrNotYet) {
			return err
		}
		if want := fmt.Sprintf("lacks transaction %d,", bad); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v and %v, want %q", got, err, want)
		}
		for from, want := range map[synod.SeqNo]synod.SeqNo{1: first, bad + 1: last} {
			if got, err := ix.Find(c, []byte("b"), from, last, 1); err != nil || len(got) != 1 || got[0] != want {
				t.Errorf("a page from %d: got %v and %v, want %d", from, got, err, want)
			}
		}
		return nil
	}, app.NoAuth).ReadOnly()
	c := apptest.New(t, a).Anybody()
	put := func(value string) synod.SeqNo { return c.Post("/put", value).Committed().TxID().SeqNo }
	first, bad, last = put("ab"), put("x"), put("ab")
	response := c.Get("/find")
	for response.Status() == 503 {
		response = c.Get("/find")
	}
	response.Expect(204)
	if got := ix.Keys(); got != 1 {
		t.Errorf("got %d keys, want 1", got)
	}
}
