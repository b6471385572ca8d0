package historical

import (
	"bytes"
	"context"
	"errors"
	"math/bits"
	"slices"
	"sync"
	"testing"

	"synod"
	"synod/app"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/receipt"
)

// rootedPast is CCF's ledger as its third life has it, with only the last leaves in memory. all is the whole tree.
func rootedPast(t *testing.T) (p *past, all *merkle.Tree) {
	t.Helper()
	p, all = ccfPast(t), merkle.New()
	p.commitUpTo(t, p.last.SeqNo)
	p.cfg.Store.Compact(p.last.SeqNo)
	if _, err := p.Root(); !errors.Is(err, app.ErrNotYet) {
		t.Errorf("with only a signature of an earlier identity: got %v, want ErrNotYet", err)
	}
	tx := p.cfg.Store.Begin()
	defer tx.Release()
	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err == nil {
		p.cert, err = identity.ParseCertPEM([]byte(info.Cert))
	}
	if err != nil {
		t.Fatal(err)
	}
	for seqno := range p.last.SeqNo {
		e, err := ledger.ParseEntry(p.entries[seqno+1])
		if err != nil {
			t.Fatal(err)
		}
		all.Append(e.Leaf())
	}
	return p, all
}

func rootOf(t *testing.T, all *merkle.Tree, size synod.SeqNo) *receipt.SignedRoot {
	t.Helper()
	root, err := all.RootAt(uint64(size - 1))
	if err != nil {
		t.Fatal(err)
	}
	return &receipt.SignedRoot{TxID: synod.TxID{View: 2, SeqNo: size}, Root: root}
}

func TestOldProofsComeFromFewSignatures(t *testing.T) {
	p, all := rootedPast(t)
	root, err := p.Root()
	if err != nil || root.TxID != p.last || root.Verify(receipt.Options{ServiceCert: []byte(identity.CertPEM(p.cert.Raw))}) != nil {
		t.Fatalf("got %+v and %v, want the valid root of %s", root, err, p.last)
	}
	reads := 0
	p.cfg.SignatureAfter = func(synod.SeqNo) (synod.SeqNo, bool) { reads++; return 0, false }
	last := p.last.SeqNo
	for from := synod.SeqNo(1); from <= last; from++ {
		for _, to := range []synod.SeqNo{from, (from + last) / 2, last} {
			reads = 0
			proof, err := p.Consistency(t.Context(), from, to)
			if err == nil {
				err = receipt.Consistent(rootOf(t, all, from), rootOf(t, all, to), proof)
			}
			if most := 2 * bits.Len64(uint64(last)); err != nil || reads > most {
				t.Fatalf("%d to %d: got %v after %d signatures, want a valid proof after at most %d", from, to, err, reads, most)
			}
		}
	}
}

// Anybody can ask for these roots, and other proofs wait meanwhile.
func TestEarlierRootsCostNoMoreThanAProof(t *testing.T) {
	p, all := rootedPast(t)
	reads, last := 0, p.last.SeqNo
	p.cfg.SignatureAfter = func(synod.SeqNo) (synod.SeqNo, bool) { reads++; return 0, false }
	found := slices.Collect(slices.Chunk(p.RootsBefore(t.Context(), last, last), 32))
	if most := 2 * bits.Len64(uint64(last)); reads > most || len(found) < most {
		t.Errorf("got %d roots from %d signatures, want at least %d from at most as many", len(found), reads, most)
	}
	for i, root := range found {
		size := last - 1 - synod.SeqNo(i)
		if [32]byte(root) != rootOf(t, all, size).Root {
			t.Errorf("got a wrong root of the size %d", size)
		}
	}
}

func TestNoProofFromChangedOrMissingFiles(t *testing.T) {
	p, all := rootedPast(t)
	leaf, err := all.Leaf(22)
	if err != nil {
		t.Fatal(err)
	}
	genuine := p.entries[25]
	p.entries[25] = bytes.ReplaceAll(genuine, leaf[:], make([]byte, len(leaf)))
	for _, to := range []synod.SeqNo{24, p.last.SeqNo} { // both sizes in the changed tree, or only one
		if _, err := p.Consistency(t.Context(), 23, to); !errors.Is(err, ErrNotBelieved) {
			t.Errorf("changed tree, 23 to %d: got %v, want ErrNotBelieved", to, err)
		}
	}
	delete(p.entries, 25)
	if _, err := p.Consistency(t.Context(), 23, p.last.SeqNo); !errors.Is(err, app.ErrNotYet) {
		t.Errorf("missing file: got %v, want ErrNotYet", err)
	}
	p.entries[25] = genuine
	if _, err := p.Consistency(t.Context(), 23, p.last.SeqNo); err != nil {
		t.Errorf("restored file: got %v, want no error", err)
	}
}

func TestOnlyOldProofsWaitForTheirTurn(t *testing.T) {
	p, _ := rootedPast(t)
	entries := p.cfg.Entries
	reading, done := make(chan struct{}), make(chan struct{})
	begin := sync.OnceFunc(func() { close(reading) })
	p.cfg.Entries = func(from, to synod.SeqNo, maxBytes int) ([][]byte, error) {
		begin()
		<-done
		return entries(from, to, maxBytes)
	}
	var first sync.WaitGroup
	defer first.Wait()
	defer close(done)
	first.Go(func() { _, _ = p.Consistency(t.Context(), 23, p.last.SeqNo) })
	<-reading
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := p.Consistency(ctx, 23, p.last.SeqNo); !errors.Is(err, app.ErrNotYet) {
		t.Errorf("an old size: got %v, want ErrNotYet", err)
	}
	if _, err := p.Consistency(ctx, p.last.SeqNo-1, p.last.SeqNo); err != nil {
		t.Errorf("a recent size: got %v, want no error", err)
	}
}
