package governance

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/internal/verify/ledgercheck"
)

// Each run crashes after one more file, and the files before its checkpoint are then removed.
func TestReplayThatCrashesAtEachFileEndsWithTheReportOfOne(t *testing.T) {
	tier.Check(t)
	errCrash := errors.New("the process has ended")
	for _, recorded := range []string{"../../store/check/testdata/ledger", "../../node/testdata/ccf-releases/7/ledger"} {
		_, want, err := Directory(t.Context(), ledgercheck.Inspect, recorded)
		testkit.NoError(t, err)
		dir := t.TempDir()
		testkit.NoError(t, os.CopyFS(dir, os.DirFS(recorded)))
		chunks, _, err := ledger.List(dir)
		testkit.NoError(t, err)
		committed := ledger.OnlyCommitted(chunks)
		o := ledgercheck.Options{SaveEvery: 1}
		var file []byte
		o.Save = func(c *ledgercheck.Checkpoint) error {
			file = testkit.Must(json.Marshal(c))
			return errCrash
		}
		for i, c := range committed {
			_, report, err := Continue(t.Context(), ledgercheck.Inspect, o, dir)
			if !errors.Is(err, errCrash) || report != nil {
				t.Fatalf("%s: got %v and %v, want a crash and no report", filepath.Base(c.File), report, err)
			}
			o.From = nil
			testkit.NoError(t, json.Unmarshal(file, &o.From))
			if i > 0 {
				testkit.NoError(t, os.Remove(committed[i-1].File))
			}
		}
		o.Save = func(*ledgercheck.Checkpoint) error { return nil }
		_, got, err := Continue(t.Context(), ledgercheck.Inspect, o, dir)
		gotText, wantText := testkit.Must(json.Marshal(got)), testkit.Must(json.Marshal(want))
		if err != nil || len(committed) < 2 || !bytes.Equal(gotText, wantText) {
			t.Errorf("%s, %d files: got %v and\n%s\nwant\n%s", recorded, len(committed), err, gotText, wantText)
		}
	}
}

func TestSavedReplayKeepsItsFindingsAndEachField(t *testing.T) {
	r := testkit.Must(newReplay(t.Context()))
	defer r.close()
	r.report.Findings = []Finding{{TxID: synod.TxID{View: 2, SeqNo: 3}, Kind: Violation, Text: "forged"}}
	next := testkit.Must(newReplay(t.Context()))
	defer next.close()
	testkit.NoError(t, next.restore(&ledgercheck.Checkpoint{Visited: &ledgercheck.Visited{State: testkit.Must(r.save())}}))
	if !reflect.DeepEqual(next.report, r.report) {
		t.Errorf("got %+v, want %+v", next.report, r.report)
	}
	const unsaved = 6 // ctx, engine, clock, node, endpoints and keptUpTo
	fields, kept := reflect.TypeFor[replay]().NumField(), reflect.TypeFor[saved]().NumField()
	if fields != kept+unsaved {
		t.Errorf("a replay has %d fields, and a checkpoint %d of them: add the new field to saved.go", fields, kept)
	}
}

func TestReplayForgetsOnlyOldRootsThatNoMemberHasGot(t *testing.T) {
	r := testkit.Must(newReplay(t.Context()))
	defer r.close()
	rootAt := func(seqno synod.SeqNo) (root [32]byte, ok bool) {
		copy(root[:], fmt.Sprint(seqno))
		return root, true
	}
	r.signature(synod.TxID{View: 2, SeqNo: 1}, rootAt)
	given := r.lastRoot
	tx := r.store.Begin()
	testkit.NoError(t, tables.PutJSON(tx, tables.MemberAcks, []byte("member"), tables.MemberAck{StateDigest: given}))
	writes := tx.WriteSet()
	testkit.NoError(t, r.store.Commit(writes, synod.TxID{View: 2, SeqNo: 1}))
	tx.Release()
	for seqno := synod.SeqNo(2); seqno <= 3*recentRoots; seqno++ {
		r.signature(synod.TxID{View: 2, SeqNo: seqno}, rootAt)
	}
	if !r.signed[given] || !r.signed[r.lastRoot] || len(r.signed) != recentRoots+1 {
		t.Errorf("got %d roots, with the member's: %t, want it and the last %d", len(r.signed), r.signed[given], recentRoots)
	}
}
