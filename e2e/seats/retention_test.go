//go:build e2e && linux

package seats

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
)

// note writes a note, and returns its transaction.
func (w *world) note(key string) (id synod.TxID) {
	w.t.Helper()
	testkit.Retry(w.t, patience, func() error {
		return w.ask(func(ctx context.Context, cl *client.Client) error {
			resp, err := cl.Do(ctx, client.Request{Method: "POST", Path: "/app/notes/" + key, Body: []byte(key), Wait: client.WaitCommitted})
			if err == nil {
				id = resp.TxID
			}
			return err
		})
	})
	return id
}

func (w *world) wantNotes(want ...string) {
	w.t.Helper()
	var keys []string
	testkit.Retry(w.t, patience, func() error {
		return w.ask(func(ctx context.Context, cl *client.Client) error {
			_, err := cl.Get(ctx, "/app/notes", &keys)
			return err
		})
	})
	slices.Sort(keys)
	if !slices.Equal(keys, want) {
		w.t.Fatalf("got the notes %q, want %q", keys, want)
	}
}

// filesWith returns the ledger files on a machine's disk that have an entry.
func (m *machine) filesWith(seqno synod.SeqNo) (files []string) {
	// The node renames files meanwhile, and the caller asks again.
	_ = filepath.WalkDir(m.path("seat"), func(path string, _ fs.DirEntry, _ error) error {
		name, isChunk := ledger.ParseName(filepath.Base(path))
		if !isChunk {
			return nil
		}
		text, _ := os.ReadFile(path) //nolint:gosec // the test's own directory
		scanner, err := ledger.NewScannerByName(bytes.NewReader(text), int64(len(text)), name)
		for err == nil {
			var e *ledger.Entry
			e, err = scanner.Next()
			if err == nil && e.TxID.SeqNo == seqno && !e.Pruned {
				files = append(files, path)
			}
		}
		return nil
	})
	return files
}

func (m *machine) awaitErased(id synod.TxID) {
	m.w.t.Helper()
	testkit.Retry(m.w.t, patience, func() error {
		if files := m.filesWith(id.SeqNo); len(files) > 0 {
			return fmt.Errorf("%s still has %s in %q", m.name, id, files)
		}
		return nil
	})
}

// TestSeatsOutlastRetention has a host return from behind the horizon. The pruned service then loses its quorum twice
// in a row.
func TestSeatsOutlastRetention(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.found(func(commands []string) []string { return commands })
	now := w.awaitVoters(w.machines)
	w.deploy()
	old := w.note("old")
	testkit.Eventually(t, patience, "carol has the note", func() bool { return len(w.carol.filesWith(old.SeqNo)) > 0 })
	w.cutPower(w.carol)
	const proposal = "synod proposal create --action set_retention --arg up_to=%d --yes --as alice --policy trust.json --url %s"
	w.passBy(fmt.Sprintf(proposal, w.note("missed").SeqNo, w.alice.url()), w.alice, w.bob)
	w.alice.awaitErased(old)
	w.bob.awaitErased(old)

	t.Log("carol returns")
	w.carol.measureBoot(now)
	w.carol.awaitErased(old)
	now = w.awaitVoters(w.machines)

	t.Log("the power fails, and again during an offer, and again when the recovered service has just opened")
	w.cutPower(w.machines...)
	w.carol.bootAndOffer()
	w.cutPower(w.carol)
	for range 2 {
		lost := now
		for _, m := range w.machines {
			m.boot()
		}
		now = w.awaitVoters(w.machines, lost.all()...)
		w.wantNotes("missed", "old")
		w.cutPower(w.machines...)
	}
}
