package ledgercheck

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
)

// part returns a directory with some of the vectors' files.
func part(t *testing.T, chunks []ledger.Chunk) string {
	t.Helper()
	dir := t.TempDir()
	for _, c := range chunks {
		content, err := os.ReadFile(c.File)
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, filepath.Base(c.File)), content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func checkpointOf(t *testing.T, chunks []ledger.Chunk) *Checkpoint {
	t.Helper()
	r, err := Inspect(t.Context(), Options{}, part(t, chunks))
	text, marshalErr := json.Marshal(r.Checkpoint)
	read := &Checkpoint{}
	if err := errors.Join(err, marshalErr, json.Unmarshal(text, read)); err != nil {
		t.Fatal(err)
	}
	return read
}

func TestContinueGivesTheReportOfAWholeRun(t *testing.T) {
	tier.Check(t)
	want, err := Inspect(t.Context(), Options{}, vectors)
	if err != nil {
		t.Fatal(err)
	}
	chunks, last := want.Chunks, checkpointOf(t, want.Chunks)
	for n := 1; n < len(chunks); n++ {
		got, err := Inspect(t.Context(), Options{From: checkpointOf(t, chunks[:n]), Sparse: n%2 == 0}, part(t, chunks[n-1:]))
		if err != nil || got.After.SeqNo != chunks[n-1].First-1 || len(got.Chunks) != len(chunks)-n+1 {
			t.Fatalf("after %d files: %+v, %v", n, got, err)
		}
		if got.Chunks, got.After = want.Chunks, want.After; !reflect.DeepEqual(got, want) || !reflect.DeepEqual(got.Checkpoint, last) {
			t.Errorf("after %d files: got %+v, want %+v", n, got, want)
		}
	}
}

func TestContinueRefusesAnotherLedger(t *testing.T) {
	chunks, _, err := ledger.List(vectors)
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		change func(*Checkpoint)
		files  []ledger.Chunk
	}{
		"a shorter one":  {func(*Checkpoint) {}, chunks[:4]},
		"other entries":  {func(c *Checkpoint) { c.Root[0] ^= 1 }, chunks[:5]},
		"an early end":   {func(c *Checkpoint) { c.Through.SeqNo++ }, chunks[:5]},
		"another past":   {func(c *Checkpoint) { c.Tree[len(c.Tree)-1] ^= 1 }, chunks},
		"another signer": {func(c *Checkpoint) { c.NodeKeys = nil }, chunks},
		"a later format": {func(c *Checkpoint) { c.Version++ }, chunks},
	} {
		from := checkpointOf(t, chunks[:5])
		tc.change(from)
		if r, err := Inspect(t.Context(), Options{From: from, Sparse: true}, part(t, tc.files)); err == nil || (r != nil && r.Checkpoint != nil) {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestSparseVerifiesOneSignatureOfEachIdentity(t *testing.T) {
	d, err := newReader(t.Context(), nil, Options{Sparse: true}, []string{vectors})
	if err != nil {
		t.Fatal(err)
	}
	err = d.read()
	got := d.report
	got.Checkpoint = d.nextCheckpoint(err)
	want, wantErr := Inspect(t.Context(), Options{}, vectors)
	if err != nil || wantErr != nil || d.signatures.doubt || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v, %v", got, err, want, wantErr)
	}
	if d.signatures.verified != len(want.Services) {
		t.Errorf("%d signatures were verified for %d identities", d.signatures.verified, len(want.Services))
	}
}
