package historical

import (
	"bytes"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"testing"

	"synod"
	"synod/app"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

func hardwarePast(t *testing.T) *past {
	t.Helper()
	p := ccfPast(t)
	p.cfg.OnHardware = func() bool { return true }
	p.commitUpTo(t, p.last.SeqNo)
	return p
}

// commitUpTo makes a signature the newest one. The node's tree keeps only its leaf and the one before.
func (p *past) commitUpTo(t *testing.T, last synod.SeqNo) {
	t.Helper()
	own := merkle.New()
	for seqno := range last {
		e, err := ledger.ParseEntry(p.entries[seqno+1])
		if err != nil {
			t.Fatal(err)
		}
		own.Append(e.Leaf())
	}
	own.FlushTo(uint64(last - 1))
	p.last, p.cfg.Tree = synod.TxID{View: p.views[last], SeqNo: last}, tree.Of(own, last)
}

// rewrite replaces pairs of texts in an entry, and makes its tag again. It returns the new leaf.
func (p *past) rewrite(t *testing.T, seqno synod.SeqNo, pairs ...[]byte) [32]byte {
	t.Helper()
	e, err := ledger.ParseEntry(bytes.Clone(p.entries[seqno]))
	secret, err2 := p.secretAt(seqno)
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	iv := secrets.IV(e.TxID, false)
	text, err := secret.Open(iv, e.Tag, e.Cipher, e.Public)
	if err != nil {
		t.Fatal(err)
	}
	for pair := range slices.Chunk(pairs, 2) {
		copy(text, bytes.ReplaceAll(text, pair[0], pair[1]))
		copy(e.Public, bytes.ReplaceAll(e.Public, pair[0], pair[1]))
	}
	tag := secret.SealInPlace(iv, text, e.Public)
	copy(e.Cipher, text)
	p.entries[seqno] = bytes.Replace(e.Raw, e.Tag[:], tag[:], 1)
	if e, err = ledger.ParseEntry(p.entries[seqno]); err != nil {
		t.Fatal(err)
	}
	return e.Leaf()
}

// forgeWithFirstSecret changes entry 23 and its signature, as a former member can. It needs no signing key.
func (p *past) forgeWithFirstSecret(t *testing.T) {
	t.Helper()
	was, err := p.readOne(23)
	sig, err2 := p.readOne(25)
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	leaf := p.rewrite(t, 23, []byte("private record 0"), []byte("forged, record 0"))
	leaves, _ := sig.Get(tables.Tree, tables.UnitKey())
	forged, err := merkle.Deserialise(bytes.ReplaceAll(leaves, was.leaf[:], leaf[:]))
	if err != nil {
		t.Fatal(err)
	}
	root := forged.Root()
	p.rewrite(t, 25, was.leaf[:], leaf[:], hex.AppendEncode(nil, sig.signed.root[:]), hex.AppendEncode(nil, root[:]), []byte(`"cert"`), []byte(`"none"`))
	p.signatures, p.proven.hashes = newSignatureCaches(sizes.Signatures), nil
}

func TestReplacedSecretForgesNoPast(t *testing.T) { refusesForgedPast(t, hardwarePast) }

// The host can keep a rekey from a node. What the node reads meanwhile stays in its indexes and states.
func TestPresentSecretForgesNoPast(t *testing.T) {
	for name, signaturesLater := range map[string]int{"the newest signature": 0, "an earlier signature": 1} {
		t.Run(name, func(t *testing.T) {
			refusesForgedPast(t, func(t *testing.T) *past {
				p := hardwarePast(t)
				last := synod.SeqNo(25)
				first, err := p.secretAt(last)
				if err == nil && signaturesLater > 0 {
					last, err = p.findSignature(last + 1)
				}
				if err != nil {
					t.Fatal(err)
				}
				p.cfg.Secrets = secrets.NewChain()
				p.cfg.Secrets.Set(1, first)
				p.commitUpTo(t, last)
				return p
			})
		})
	}
}

func refusesForgedPast(t *testing.T, newPast func(*testing.T) *past) {
	for name, read := range map[string]func(*past) (passed int, err error){
		"state": func(p *past) (n int, err error) {
			_, err = p.fetchRun(23, 23, func(*state) error { n++; return nil })
			return n, err
		},
		"signature": func(p *past) (n int, err error) {
			_, err = p.fetchRun(25, 25, func(*state) error { n++; return nil })
			return n, err
		},
		"public feed": func(p *past) (n int, err error) {
			got, err := p.fetchChanges(23, 23, false)
			return len(got.states), err
		},
		"private feed, when later signatures are read too": func(p *past) (n int, err error) {
			got, err := p.fetchChanges(23, p.last.SeqNo, true)
			return len(got.states), err
		},
		"index": func(p *past) (n int, err error) {
			_, err = p.newScanner(22).advance(t.Context(), func(string) bool { return true }, func(scanned) { n++ })
			return n, err
		},
		"index, when the read ends with the forged signature": func(p *past) (n int, err error) {
			all := p.cfg.Entries
			defer func() { p.cfg.Entries = all }()
			p.cfg.Entries = func(from, to synod.SeqNo, most int) ([][]byte, error) { return all(from, min(to, max(from, 25)), most) }
			_, err = p.newScanner(22).advance(t.Context(), func(string) bool { return true }, func(scanned) { n++ })
			return n, err
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPast(t)
			genuine := maps.Clone(p.entries)
			p.forgeWithFirstSecret(t)
			if n, err := read(p); n != 0 || !errors.Is(err, ErrNotBelieved) {
				t.Errorf("forged ledger: got %d entries and %v, want none and ErrNotBelieved", n, err)
			}
			p.entries = genuine
			if n, err := read(p); n == 0 || err != nil {
				t.Errorf("restored ledger: got %d entries and %v, want some and no error", n, err)
			}
		})
	}
}

func TestEveryGenuineEntryIsConfirmed(t *testing.T) {
	p := hardwarePast(t)
	for seqno := range p.last.SeqNo {
		if _, err := p.readOne(seqno + 1); err != nil {
			t.Errorf("entry %d: got %v, want no error", seqno+1, err)
		}
	}
}

func TestCatchUpDropsWhatWasRead(t *testing.T) {
	p := ccfPast(t)
	p.checkpointEvery = 1
	p.states(t, 1, 23, 23)
	err := app.ErrNotYet
	for errors.Is(err, app.ErrNotYet) {
		err = p.At(23, []string{"records"}, func(app.Reader) error { return nil })
	}
	if err != nil {
		t.Fatal(err)
	}
	p.Skip(25, p.last.SeqNo)
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.History.states)+len(p.timelines)+len(p.checkpoints) != 0 || p.held != 0 {
		t.Errorf("got %d states, %d timelines, %d checkpoints and %d bytes, want none", len(p.History.states), len(p.timelines), len(p.checkpoints), p.held)
	}
}

// withRow runs read while the store has a changed row, as a former node can send it.
func withRow[T any](t *testing.T, p *past, table string, change func(*T), read func()) {
	t.Helper()
	genuine := p.cfg.Store
	tx := genuine.Begin()
	defer tx.Release()
	row, _, err := tables.GetJSON[T](tx, table, tables.UnitKey())
	change(&row)
	forged := kv.New()
	write := forged.Begin()
	defer write.Release()
	for _, name := range []string{tables.Service, tables.ServiceEndorsement} {
		value, _ := tx.Get(name, tables.UnitKey())
		write.Put(name, tables.UnitKey(), value)
	}
	err = errors.Join(err, tables.PutJSON(write, table, tables.UnitKey(), row))
	if err := errors.Join(err, forged.Commit(write.WriteSet(), synod.TxID{View: 2, SeqNo: 1})); err != nil {
		t.Fatal(err)
	}
	p.cfg.Store = forged
	read()
	p.cfg.Store = genuine
}

func TestEndorsementsOfAnEarlierStateAreNotKept(t *testing.T) {
	p := ccfPast(t)
	withRow(t, p, tables.ServiceEndorsement, func(e *tables.COSEEndorsement) { e.PreviousVersion = nil }, func() { _, _ = p.COSEEndorsedSince(23) })
	if got, err := p.COSEEndorsedSince(23); len(got) != 2 || err != nil {
		t.Errorf("got %d endorsements and %v, want 2 and no error", len(got), err)
	}
}

func TestIdentitiesOfAnEarlierStateAreNotKept(t *testing.T) {
	p := ccfPast(t)
	s, err := p.readOne(23)
	if err != nil {
		t.Fatal(err)
	}
	withRow(t, p, tables.Service, func(i *tables.ServiceInfo) { i.CurrentServiceCreateTxID.SeqNo += 1000 }, func() { _, _ = p.endorsedSince(s.signed.record.Cert, 23) })
	if _, err := p.endorsedSince(s.signed.record.Cert, 23); err != nil {
		t.Fatal(err)
	}
	if got := p.services.past[0].last; got >= p.last.SeqNo {
		t.Errorf("the previous service: got entries up to %d, want an end before %d", got, p.last.SeqNo)
	}
}
