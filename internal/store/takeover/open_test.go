package takeover

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
)

const lastCommitted, itsOpenName = "ledger_62-93.committed", "ledger_62"

// stoppedIn returns the ledger of a node that has ended before it completed lastCommitted.
func stoppedIn(t *testing.T, change func(entries []byte) []byte) string {
	t.Helper()
	dir := copyWithout(t, "ledger_1??*-???.*", "ledger_156", "ledger_94*", lastCommitted)
	content := contentOf(recorded, lastCommitted)
	content = content[:binary.LittleEndian.Uint64(content)]
	clear(content[:ledger.ChunkHeaderSize])
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, itsOpenName), change(content), 0o600))
	return dir
}

func withUnsigned(entries []byte) []byte {
	return slices.Concat(entries, contentOf(recorded, "ledger_94-114.committed")[ledger.ChunkHeaderSize:200])
}

func withHole(entries []byte) []byte {
	clear(entries[ledger.ChunkHeaderSize:40])
	return entries
}

func TestWithoutRoomTheOpenFileIsShared(t *testing.T) {
	from := stoppedIn(t, withUnsigned)
	for range 2 { // a recovery can be interrupted
		to := t.TempDir()
		testkit.NoError(t, share(t.Context(), to, openFiles(from)))
		testkit.NoError(t, Ledger(t.Context(), to, from))
		shared := testkit.Must(os.Stat(filepath.Join(to, lastCommitted)))
		if !os.SameFile(shared, testkit.Must(os.Stat(filepath.Join(from, itsOpenName)))) || contentOf(to, itsOpenName) != nil {
			t.Error("the new node has a copy")
		}
		if !bytes.Equal(contentOf(to, lastCommitted), contentOf(recorded, lastCommitted)) {
			t.Error("the file differs from the one that a node completes")
		}
	}
}

func TestADamagedOpenFileStaysAsItIs(t *testing.T) {
	from, to := stoppedIn(t, withHole), t.TempDir()
	before := contentOf(from, itsOpenName)
	testkit.NoError(t, share(t.Context(), to, openFiles(from)))
	testkit.NoError(t, Chunks(t.Context(), to, from))
	if !bytes.Equal(contentOf(from, itsOpenName), before) || !bytes.Equal(contentOf(to, itsOpenName), before) {
		t.Error("want the file unchanged, and a copy of it")
	}
}

func TestAnOpenFileIsCompletedOnlyByItsOwnHistory(t *testing.T) {
	for name, c := range map[string]struct {
		change func([]byte) []byte
		want   bool
	}{
		"as long":           {slices.Clone[[]byte], true},
		"unsigned entries":  {withUnsigned, true},
		"shorter":           {func(b []byte) []byte { return b[:len(b)-10] }, true},
		"another signature": {func(b []byte) []byte { b[len(b)-20] ^= 1; return b }, false},
		"damaged":           {withHole, false},
	} {
		dir := stoppedIn(t, c.change)
		want := contentOf(dir, itsOpenName)
		if c.want {
			want = contentOf(recorded, lastCommitted)
		}
		got := CompleteLike(filepath.Join(dir, itsOpenName), filepath.Join(recorded, lastCommitted))
		if got != c.want || !bytes.Equal(contentOf(dir, itsOpenName), want) {
			t.Errorf("%s: got %t, want %t, and the file to be completed only then", name, got, c.want)
		}
	}
}
