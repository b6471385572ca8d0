package segment

import (
	"encoding/hex"
	"fmt"
	"slices"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
)

// blocks is a ledger in memory.
type blocks [][]byte

func (b *blocks) put(block []byte) (synod.SeqNo, error) {
	*b = append(*b, slices.Clone(block))
	return synod.SeqNo(len(*b)), nil
}

func (b *blocks) get(p Pointer) ([]byte, error) {
	if p.SeqNo == 0 || p.SeqNo > synod.SeqNo(len(*b)) {
		return nil, ErrMalformed
	}
	return (*b)[p.SeqNo-1], p.Check((*b)[p.SeqNo-1])
}

// Ledgers keep these bytes. A Python script has computed them from the description in docs/reference/formats/indexes.md.
func TestLeafHasTheDocumentedBytes(t *testing.T) {
	var p Postings
	p.Add([]byte("a"), 101)
	p.Add([]byte("b"), 103)
	p.Add([]byte("a"), 400)
	p.Add([]byte("a"), 400)
	var ledger blocks
	ref := testkit.Must(WriteLeaf(Salt{}, Range{101, 500}, &p, ledger.put))
	got := []string{hex.EncodeToString(ledger[0]), hex.EncodeToString(ledger[1]), hex.EncodeToString(ref.Append(nil))}
	want := []string{
		"62006303a85bb6ce539d45aac0daf7cd010361009615a95d4a336118c435b9cd54c50301ab02",
		"6303a85b0000000000000001703b144ac52654aa2d1fa13180cf9b11ef3effe018ab08003a018374f99ad605",
		"000000000000006500000000000001f40000000000000000026067b574edb0e0026825c69264b41ec9649adf80cd71c9b989a87ad3e518b4a8",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%q, want\n%q", got, want)
	}
}

// family returns a parent whose children have many terms of their own, and one in common. The last child has none.
func family(t testing.TB, ledger *blocks, each synod.SeqNo) Ref {
	t.Helper()
	var children []Ref
	for i := range synod.SeqNo(FanIn) {
		r := Range{i*each + 1, (i + 1) * each}
		var p Postings
		for seqno := r.From; seqno <= r.To && i < FanIn-1; seqno++ {
			p.Add(fmt.Append(nil, "own", seqno), seqno)
			p.Add([]byte("all"), seqno)
		}
		children = append(children, testkit.Must(WriteLeaf(Salt{1}, r, &p, ledger.put)))
	}
	return testkit.Must(Merge(Salt{1}, children, ledger.get, ledger.put))
}

func TestParentLeadsToTheChildOfEachTerm(t *testing.T) {
	const each = 3000
	var ledger blocks
	parent := testkit.Must(Open(Salt{1}, family(t, &ledger, each), ledger.get))
	if parent.blocks() < 3 {
		t.Fatalf("the parent has %d blocks, want several", parent.blocks())
	}
	for seqno := synod.SeqNo(1); seqno <= (FanIn-1)*each; seqno += 37 {
		term := fmt.Append(nil, "own", seqno)
		may := testkit.Must(parent.MayHave([][]byte{term}))
		i := slices.Index(may[:], true)
		if i < 0 || slices.Contains(may[i+1:], true) {
			t.Fatalf("%s: got the children %v, want one", term, may)
		}
		leaf := testkit.Must(Open(Salt{1}, parent.Children[i], ledger.get))
		found := testkit.Must(leaf.Find(nil, term, parent.Range))
		if !slices.Equal(found, []synod.SeqNo{seqno}) {
			t.Fatalf("%s: got %v", term, found)
		}
	}
	may := testkit.Must(parent.MayHave([][]byte{[]byte("absent"), []byte("all")}))
	if slices.Index(may[:], false) != FanIn-1 {
		t.Errorf("a common term: got the children %v, want all but the last", may)
	}
}

// A former primary can have recorded any bytes.
func FuzzSegment(f *testing.F) {
	var ledger blocks
	family(f, &ledger, 2)
	f.Add(ledger[len(ledger)-1], ledger[len(ledger)-2], uint8(1))
	f.Add(ledger[1], ledger[0], uint8(0))
	f.Add(ledger[1], []byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1}, uint8(0))
	f.Fuzz(func(t *testing.T, head, block []byte, level uint8) {
		ref := Ref{Range: Range{1, 2 * FanIn}, Level: level, Head: Pointer{SeqNo: 1 << 40}}
		s, err := Open(Salt{1}, ref, func(p Pointer) ([]byte, error) {
			if p == ref.Head {
				return head, nil
			}
			return block, nil
		})
		if err != nil {
			return
		}
		_, _ = s.MayHave([][]byte{[]byte("all")})
		_, _ = s.Load(ref.Range)
		found, _ := s.Find(nil, []byte("all"), Range{0, 1 << 60})
		if slices.ContainsFunc(found, func(seqno synod.SeqNo) bool { return seqno < ref.From || seqno > ref.To }) {
			t.Errorf("got %v, want only transactions of the segment", found)
		}
	})
}
