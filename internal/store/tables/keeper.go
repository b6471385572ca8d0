package tables

import (
	"bytes"
	"errors"
	"fmt"

	"synod"
	"synod/internal/crypto/cose"
)

// Keeper is one row of Keepers.
type Keeper struct {
	// Delegation is the member's newest message of the type cose.MsgKeeper. A revocation stays, so that
	// nobody can submit the delegation before it again.
	Delegation Bytes `json:"delegation"`
	// Revoked is the Since of the last delegation that ended a key's right. Older trust files still count that key.
	Revoked synod.SeqNo `json:"revoked,omitempty"`
}

// DelegationOf returns a member's row of Keepers, and the delegation in it, or nil.
func DelegationOf(tx Reader, member synod.MemberID) (Keeper, *cose.Delegation, error) {
	row, ok, err := GetJSON[Keeper](tx, Keepers, []byte(member))
	if err != nil || !ok {
		return row, nil, err
	}
	d, err := cose.ParseDelegation(row.Delegation)
	return row, d, err
}

// CheckKeeper refuses a delegation that is not its member's present one.
func CheckKeeper(tx Reader, d *cose.Delegation) error {
	_, present, err := DelegationOf(tx, synod.MemberID(d.Header.KID))
	if err != nil {
		return err
	}
	if present == nil || !sameDelegation(present, d) {
		return errors.New("the member has revoked or replaced this keeper, or the ledger lacks its delegation")
	}
	return nil
}

// sameDelegation ignores the signatures, because anybody can turn one of ECDSA into another valid one.
func sameDelegation(a, b *cose.Delegation) bool {
	return a.Since == b.Since && a.Header.Service == b.Header.Service && bytes.Equal(a.Key, b.Key)
}

// NextKeeper returns a member's row after a delegation that it has signed, and whether that is a change.
// newest is the service's newest transaction.
func NextKeeper(tx Reader, message []byte, newest synod.SeqNo) (row Keeper, changed bool, err error) {
	next, err := cose.ParseDelegation(message)
	if err != nil {
		return row, false, err
	}
	row, last, err := DelegationOf(tx, synod.MemberID(next.Header.KID))
	switch {
	case err != nil:
		return row, false, err
	case next.Since > newest:
		// No revocation could follow it, and no later trust file would exclude it.
		return row, false, fmt.Errorf("since is %d, but the newest transaction is %d", next.Since, newest)
	case last == nil:
	case sameDelegation(last, next):
		return row, false, nil
	case next.Since <= last.Since:
		return row, false, fmt.Errorf("since is %d, but the member's present delegation has %d: sign a new one", next.Since, last.Since)
	case last.Keeper() != nil && !bytes.Equal(last.Key, next.Key):
		row.Revoked = next.Since
	}
	row.Delegation = message
	return row, true, nil
}
