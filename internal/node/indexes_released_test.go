package node_test

import (
	"os"
	"slices"
	"testing"

	"synod"
	"synod/app"
	"synod/client"
	"synod/internal/lab/testkit"
)

func (s *service) post(path, body string) synod.TxID {
	s.t.Helper()
	resp := testkit.Must(s.reuse(s.Node, nil).Do(s.t.Context(), client.Request{Method: "POST", Path: path, Body: []byte(body)}))
	s.allCommitted()
	return resp.TxID
}

// A program for release 0.5.0 waits for UpTo once, and then calls Seqnos.
func seqnosApp() *app.App {
	a := app.New("old")
	ix := a.IndexKeys("records")
	a.Post("/put", func(c *app.Context) error {
		c.Tx().Put("records", []byte("k"), c.Request.Body)
		return nil
	})
	a.Get("/seqnos", func(c *app.Context) error {
		return c.JSON(ix.Seqnos([]byte("k"), 1, c.Node().Committed().SeqNo))
	}).ReadOnly()
	return a
}

func TestSeqnosLeavesNothingOutIfTheFirstFileGoes(t *testing.T) {
	t.Parallel()
	s := newService(t)
	s.app = seqnosApp()
	s.launch(s.startCommand(), s.directories())
	s.open()
	s.snapshotAfter(s.nodes[0], func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	testkit.NoError(t, s.stop())
	s.app = seqnosApp()
	s = s.recover(true) // so that the first entry is not in memory
	s.reopen()
	want := []synod.SeqNo{s.post("/app/put", "v").SeqNo}
	var got []synod.SeqNo
	s.poll("the index", func() error {
		_, err := s.reuse(s.Node, nil).Get(t.Context(), "/app/seqnos", &got)
		if err == nil && !slices.Equal(got, want) {
			return os.ErrNotExist
		}
		return err
	})
	testkit.NoError(t, os.Truncate(s.fileWith(synod.TxID{SeqNo: 1}), 0))
	got = nil
	_, err := s.reuse(s.Node, nil).Get(t.Context(), "/app/seqnos", &got)
	if err == nil && !slices.Equal(got, want) {
		t.Errorf("got %v without an error, want %v", got, want)
	}
}

// Release 0.5.0 calls the function once for each write, in order. A deletion has no value, so this one remembers the owner.
func ownersApp() *app.App {
	a := app.New("owners")
	owners := map[string][]byte{}
	ix := a.IndexBy("owners", "records", func(w app.Write) [][]byte {
		if !w.Deleted {
			owners[string(w.Key)] = slices.Clone(w.Value)
		}
		return [][]byte{owners[string(w.Key)]}
	})
	a.Post("/put", func(c *app.Context) error {
		c.Tx().Put("records", []byte("k"), c.Request.Body)
		return nil
	})
	a.Post("/delete", func(c *app.Context) error {
		c.Tx().Delete("records", []byte("k"))
		return nil
	})
	a.Get("/find", func(c *app.Context) error {
		text, _ := c.Query("at")
		at := testkit.Must(synod.ParseTxID(text)).SeqNo
		found, err := ix.Find(c, []byte("alice"), at, at, 0)
		if err != nil {
			return err
		}
		return c.JSON(found)
	}).Historical()
	return a
}

func TestFunctionWithoutAVersionGetsTheWritesInOrder(t *testing.T) {
	t.Parallel()
	s := newService(t)
	s.app = ownersApp()
	s.launch(s.startCommand(), s.directories())
	s.open()
	s.commit(client.Action{Name: "trigger_ledger_chunk"})
	put := s.post("/app/put", "alice")
	s.commit(client.Action{Name: "trigger_ledger_chunk"})
	deleted := s.post("/app/delete", "")
	s.snapshotAfter(s.nodes[0], func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	testkit.NoError(t, s.stop())
	testkit.NoError(t, os.Remove(s.fileWith(put))) // it only keeps the pass from coming so far
	s.app = ownersApp()
	s = s.recover(true)
	s.reopen()
	var got []synod.SeqNo
	_, err := s.reuse(s.Node, nil).Get(t.Context(), "/app/find?at="+deleted.String(), &got)
	if err == nil && !slices.Equal(got, []synod.SeqNo{deleted.SeqNo}) {
		t.Errorf("got %v without an error, want %d or HistoryNotReady", got, deleted.SeqNo)
	}
}
