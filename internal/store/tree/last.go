package tree

import (
	"encoding/hex"

	"synod"
	"synod/internal/store/tables"
)

// State has the methods of a transaction that finding the newest signature needs.
type State interface {
	tables.Reader
	VersionOfPreviousWrite(mapName string, key []byte) (synod.SeqNo, bool)
}

// LastIsCOSEOnly reports whether only the service made the newest signature in a state. The table
// of the nodes' signatures can then still have an older one.
func LastIsCOSEOnly(state State) bool {
	node, _ := state.VersionOfPreviousWrite(tables.Signatures, tables.UnitKey())
	service, _ := state.VersionOfPreviousWrite(tables.COSESignatures, tables.UnitKey())
	return service > node
}

// Last returns the seqno of the newest signature in a state, and its root in hex. The root is "" if
// there is no signature.
func Last(state State) (seqno synod.SeqNo, root string, err error) {
	if !LastIsCOSEOnly(state) {
		rec, _, err := tables.GetJSON[tables.SignatureRecord](state, tables.Signatures, tables.UnitKey())
		return rec.Seqno, rec.Root, err
	}
	signed, err := SignedRoot(state)
	if err != nil {
		return 0, "", err
	}
	seqno, _ = state.VersionOfPreviousWrite(tables.COSESignatures, tables.UnitKey())
	return seqno, hex.EncodeToString(signed[:]), nil
}
