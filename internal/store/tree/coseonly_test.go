package tree

import (
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestCOSEOnlySignerWritesNoNodeSignature(t *testing.T) {
	key, err := identity.NewKey(identity.Secp384r1)
	if err != nil {
		t.Fatal(err)
	}
	signer := &Signer{NodeKey: key, ServiceKey: key, ServiceKID: identity.ServiceKID(&key.PublicKey), Now: time.Now, COSEOnly: func() bool { return true }}
	leaves, id := grown(6), synod.TxID{View: 2, SeqNo: 7}
	serialised, err := leaves.Serialise(6)
	if err != nil {
		t.Fatal(err)
	}
	sign := func(root [32]byte) []kv.MapWrites {
		sig, err := signer.Sign(id, root, serialised)
		if err != nil {
			t.Fatal(err)
		}
		return sig.WriteSet.Maps
	}
	good := sign(leaves.Root())
	if len(good) != 2 || good[0].Name != tables.COSESignatures || good[1].Name != tables.Tree {
		t.Fatalf("it writes %v", good)
	}
	for name, c := range map[string]struct {
		id     synod.TxID
		maps   []kv.MapWrites
		leaves *Tree
		want   string
	}{
		"sound":               {id, good, leaves, ""},
		"another view":        {synod.TxID{View: 3, SeqNo: 7}, good, leaves, "is for transaction 2.7"},
		"other entries":       {id, good, grown(5), "does not match the entries"},
		"another signed root": {id, sign([32]byte{1}), leaves, "service signature"},
		"no tree":             {id, good[:1], leaves, "other tables"},
		"no signature":        {id, good[1:], leaves, "other tables"},
		"a broken tree":       {id, []kv.MapWrites{good[0], unit(tables.Tree, []byte{1})}, leaves, tables.Tree},
		"a broken signature":  {id, []kv.MapWrites{serviceRow([]byte{1}), good[1]}, leaves, "service signature"},
		"one more table":      {id, append(slices.Clone(good), unit("public:x", nil)), leaves, "other tables"},
	} {
		sig, err := Read(c.id, &kv.WriteSet{Maps: c.maps}, c.leaves.Root)
		if err == nil {
			err = sig.Verify(&key.PublicKey)
		}
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}
