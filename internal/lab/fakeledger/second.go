package fakeledger

import (
	"encoding/binary"
	"os"
	"slices"

	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// AddSecondSignature makes the ledger in dir end like one of CCF 8: its last signature gets a second COSE
// signature under the key of the ML-DSA identity. This needs no key, because no signature covers the last one.
// The last file must be open.
func AddSecondSignature(dir string) error {
	var at ledger.Place
	var last *ledger.Entry
	err := ledger.Walk(dir, ledger.WalkOptions{Uncommitted: true}, func(place ledger.Place, e *ledger.Entry) error {
		if e.IsSignature() {
			at, last = place, e
		}
		return nil
	})
	if err != nil {
		return err
	}
	maps, err := kv.DecodeDomain(last.PublicMaps, true)
	if err != nil {
		return err
	}
	signatures := &maps[slices.IndexFunc(maps, func(m kv.MapWrites) bool { return m.Name == tables.COSESignatures })]
	signatures.Writes = append(signatures.Writes, kv.Write{Key: binary.LittleEndian.AppendUint64(nil, 1), Value: []byte(`"AAAA"`)})
	public := ledger.AppendPublicHeader(nil, last.TxID.SeqNo, [32]byte{}, [32]byte{})
	public = kv.AppendDomain(public, &kv.WriteSet{Maps: maps}, true)
	file, err := os.ReadFile(at.File)
	if err != nil {
		return err
	}
	clear(file[:8]) // an open file has no table of positions
	file = append(file[:at.Offset], ledger.Build(last.Flags, [16]byte{}, ledger.IV(last.TxID), public, nil)...)
	return os.WriteFile(at.File, file, 0o600) //nolint:gosec // the test's own directory
}
