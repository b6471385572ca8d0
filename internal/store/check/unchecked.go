package check

import (
	"bytes"
	"fmt"

	"synod/internal/store/tables"
)

// Unchecked counts the rows of a second identity of the service. CCF 8 adds an ML-DSA identity, which
// signs the same roots as the ECDSA one. Synod cannot verify ML-DSA, so each check must report these
// rows: otherwise a reader would take them for verified (CCF: doc/audit/builtin_maps.rst).
type Unchecked struct {
	Identities   uint64 `json:"identities"`
	Signatures   uint64 `json:"signatures"`
	Endorsements uint64 `json:"endorsements"`
}

// identityTable is a table whose key is a type of identity, with its count. The key of ECDSA is tables.UnitKey.
type identityTable struct {
	name  string
	count *uint64
}

func (u *Unchecked) byIdentity() [3]identityTable {
	return [...]identityTable{
		{tables.CCFSigningIdentities, &u.Identities},
		{tables.COSESignatures, &u.Signatures},
		{tables.ServiceEndorsement, &u.Endorsements},
	}
}

// Count counts a written row if it belongs to a second identity, and reports whether it does.
func (u *Unchecked) Count(table string, key []byte) bool {
	for _, t := range u.byIdentity() {
		if t.name == table && !bytes.Equal(key, tables.UnitKey()) {
			*t.count++
			return true
		}
	}
	return false
}

// countState counts the rows that a state has, such as that of a snapshot.
func (u *Unchecked) countState(state tables.Reader) {
	for _, table := range u.byIdentity() {
		state.ForEach(table.name, func(key, _ []byte) bool {
			u.Count(table.name, key)
			return true
		})
	}
}

// IsZero reports whether everything was checked.
func (u Unchecked) IsZero() bool { return u == Unchecked{} }

// Describe returns the text that each check shows unless u is zero.
func (u Unchecked) Describe() string {
	return fmt.Sprintf("a second identity of the service, such as the ML-DSA identity of CCF 8, is not checked (keys: %d, signatures: %d, endorsements: %d). "+
		"The result rests on ECDSA alone: check the others with CCF's tools", u.Identities, u.Signatures, u.Endorsements)
}
