package ledgercheck

import (
	"errors"
	"testing"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
	"synod/internal/store/check"
)

func keysOf(t *testing.T, services ...check.Service) (keys trusted.List) {
	t.Helper()
	for _, s := range services {
		cert, err := s.ParseCertificate()
		testkit.NoError(t, err)
		keys = append(keys, trusted.FromCertificate(cert))
	}
	return keys
}

func inspected(t *testing.T, dir string) *Report {
	t.Helper()
	r, err := Inspect(t.Context(), Options{}, dir)
	testkit.NoError(t, err)
	return r
}

func TestOnlyThePresentIdentityVerifies(t *testing.T) {
	s := inspected(t, vectors).Services
	for _, keys := range []trusted.List{keysOf(t, s[2]), keysOf(t, s...), keysOf(t, s[2], s[0])} {
		r, err := Verify(t.Context(), keys, Options{Sparse: true}, vectors)
		if err != nil || *r.Trusted != s[2].KeyID || r.Entries != 157 {
			t.Errorf("%s: got %+v, %v", keys, r, err)
		}
	}
	for _, keys := range []trusted.List{keysOf(t, s[0]), keysOf(t, s[:2]...), {{}}} {
		if _, err := Verify(t.Context(), keys, Options{Sparse: true}, vectors); !errors.As(err, new(*Mismatch)) {
			t.Errorf("%s: got %v, want a mismatch", keys, err)
		}
	}
	if _, err := Verify(t.Context(), nil, Options{}, vectors); !errors.Is(err, trusted.ErrEmpty) {
		t.Errorf("without a key: got %v", err)
	}
}

func TestALedgerMayEndAtAnyFile(t *testing.T) {
	whole := inspected(t, vectors)
	var from *Checkpoint
	for i, c := range whole.Chunks {
		r, err := Verify(t.Context(), keysOf(t, whole.Services...), Options{From: from, Sparse: true}, part(t, whole.Chunks[:i+1]))
		if err != nil || r.Good.SeqNo != c.Last {
			t.Fatalf("%s: got %+v, %v", c.File, r, err)
		}
		from = r.Checkpoint
	}
}

// A recovery from an older copy gives the seqnos of lost transactions to others.
func TestContainsComparesTheView(t *testing.T) {
	var from *Checkpoint
	for _, run := range []string{"whole", "from a checkpoint", "from a checkpoint without views"} {
		old := run == "from a checkpoint without views"
		if old {
			from.Views = nil
		}
		r, err := Inspect(t.Context(), Options{From: from}, vectors)
		if err != nil {
			t.Fatal(err)
		}
		for text, want := range map[string]bool{
			"2.1": !old, "2.114": !old, "4.115": !old, "6.146": true, "6.157": true,
			"2.115": false, "4.114": false, "3.115": false, "2.150": false, "7.157": false, "6.158": false,
		} {
			id, err := synod.ParseTxID(text)
			if err != nil {
				t.Fatal(err)
			}
			if err := r.Contains(id); (err == nil) != want {
				t.Errorf("%s, %s: got %v, want accepted: %v", run, id, err, want)
			}
		}
		from = r.Checkpoint
	}
}
