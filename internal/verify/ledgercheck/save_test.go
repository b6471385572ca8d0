package ledgercheck

import (
	"encoding/json"
	"errors"
	"reflect"
	"testing"

	"synod/internal/base/progress"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
)

var errCrash = errors.New("the process has ended")

// crashing returns options for a run that continues from a file's text, and crashes after its first save.
func crashing(t *testing.T, file *[]byte) Options {
	o := Options{SaveEvery: 1, Save: func(c *Checkpoint) error {
		*file = testkit.Must(json.Marshal(c))
		return errCrash
	}}
	if *file != nil {
		testkit.NoError(t, json.Unmarshal(*file, &o.From))
	}
	return o
}

// The ledger has had two recoveries, so the trusted key signs only its last files.
func TestRunsThatCrashAtEachFileEndWithTheReportOfOne(t *testing.T) {
	whole := inspected(t, vectors)
	for name, checker := range map[string]Checker{
		"a certificate": Trusting(keysOf(t, whole.Services[2])),
		"a trust file":  trustFileAt(t, fakeledger.New(), 138).Verify,
	} {
		want := testkit.Must(checker(t.Context(), Options{}, vectors))
		var file []byte
		var unconfirmed int
		for range 2 * len(whole.Chunks) {
			o := crashing(t, &file)
			if o.From.HasEntries() && o.From.Through == whole.Checkpoint.Through {
				break
			}
			_, err := checker(t.Context(), o, vectors)
			if !errors.Is(err, errCrash) {
				t.Fatalf("%s: got %v, want a crash", name, err)
			}
			if crashing(t, &file).From.Unconfirmed {
				unconfirmed++
			}
		}
		var toRead int64
		ctx := progress.Listen(t.Context(), func(s progress.Status) { toRead = max(toRead, s.Total) })
		got, err := checker(ctx, Options{From: crashing(t, &file).From}, vectors)
		if err != nil || !reflect.DeepEqual(got.Signed, want.Signed) || !reflect.DeepEqual(got.Floor, want.Floor) {
			t.Fatalf("%s: got %+v and %v, want %+v", name, got, err, want)
		}
		last := sizeOf(whole.Chunks[len(whole.Chunks)-2:])
		if toRead != last || unconfirmed == 0 || got.Checkpoint.Unconfirmed {
			t.Errorf("%s: the last run reads %d bytes after %d unconfirmed checkpoints, want the %d of two files, after some", name, toRead, unconfirmed, last)
		}
	}
}

func TestNoCheckpointPassesAFloorThatTheLedgerLacks(t *testing.T) {
	forked := trustFileAt(t, fakeledger.New(), 30)
	forked.Consortium.Floor.Root[0]++
	var last *Checkpoint
	o := Options{SaveEvery: 1, Save: func(c *Checkpoint) error {
		last = c
		return nil
	}}
	for range 2 {
		_, err := forked.Verify(t.Context(), o, vectors)
		wantError(t, err, "another history")
		if last.Through.SeqNo >= 30 {
			t.Fatalf("got a checkpoint through %s, want none after the floor", last.Through)
		}
		o.From = last
	}
}

func TestUnconfirmedCheckpointKeepsTheConfirmedOne(t *testing.T) {
	whole := inspected(t, vectors)
	confirmed := checkpointOf(t, whole.Chunks[:2])
	file := testkit.Must(json.Marshal(confirmed))
	for range 2 {
		_, err := Verify(t.Context(), keysOf(t, whole.Services[2]), crashing(t, &file), vectors)
		got := crashing(t, &file).From
		if !errors.Is(err, errCrash) || !got.Unconfirmed || !reflect.DeepEqual(got.Confirmed, confirmed) {
			t.Fatalf("got %+v and %v, want an unconfirmed checkpoint with %+v", got, err, confirmed)
		}
	}
}
