package synod

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// View is the number of an election: each primary has its own view. It equals raft's term.
// 0 means unknown; a new service starts in view 2.
type View uint64

// SeqNo is the position of a transaction in the ledger, from 1 without gaps.
// It equals raft's index. 0 means unknown.
type SeqNo uint64

// TxID identifies a transaction by its view and sequence number. After an election, another
// transaction can get the same sequence number, but never the same ID. The text form is
// "view.seqno" (CCF: include/ccf/tx_id.h).
type TxID struct {
	View  View
	SeqNo SeqNo
}

// ParseTxID reads "view.seqno". Both halves are decimal numbers from 1 to
// 2^64-1; leading zeros are accepted and anything else is refused.
func ParseTxID(s string) (TxID, error) {
	v, n, ok := strings.Cut(s, ".")
	if !ok {
		return TxID{}, fmt.Errorf("transaction ID %q: want <view>.<seqno>", s)
	}
	view, err := parsePositive(v)
	if err != nil {
		return TxID{}, fmt.Errorf("transaction ID %q: view: %w", s, err)
	}
	seqno, err := parsePositive(n)
	if err != nil {
		return TxID{}, fmt.Errorf("transaction ID %q: seqno: %w", s, err)
	}
	return TxID{View: View(view), SeqNo: SeqNo(seqno)}, nil
}

func parsePositive(s string) (uint64, error) {
	if s != "" && (s[0] < '0' || s[0] > '9') {
		return 0, strconv.ErrSyntax
	}
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		return 0, err
	}
	if n == 0 {
		return 0, strconv.ErrRange
	}
	return n, nil
}

// String returns "view.seqno".
func (t TxID) String() string { return string(t.AppendTo(make([]byte, 0, 32))) }

// AppendTo appends the text form to b.
func (t TxID) AppendTo(b []byte) []byte {
	b = strconv.AppendUint(b, uint64(t.View), 10)
	b = append(b, '.')
	return strconv.AppendUint(b, uint64(t.SeqNo), 10)
}

// IsZero reports whether t is the zero ID, which belongs to no transaction.
func (t TxID) IsZero() bool { return t == TxID{} }

// Compare returns -1, 0 or +1 if a ledger that ends with t is older than, as new as, or newer than one
// that ends with other. As in an election, the view counts first, and then the sequence number. It does
// not say that one ledger contains the other.
func (t TxID) Compare(other TxID) int {
	return cmp.Or(cmp.Compare(t.View, other.View), cmp.Compare(t.SeqNo, other.SeqNo))
}

// MarshalText encodes a TxID as "view.seqno", also in JSON.
func (t TxID) MarshalText() ([]byte, error) { return t.AppendTo(nil), nil }

// UnmarshalText decodes the text form, like ParseTxID.
func (t *TxID) UnmarshalText(b []byte) error {
	id, err := ParseTxID(string(b))
	if err != nil {
		return err
	}
	*t = id
	return nil
}

// TxStatus is the status of a transaction, as one node knows it (CCF:
// include/ccf/tx_status.h). Committed and Invalid are final.
type TxStatus string

// The four statuses, as they appear in JSON.
const (
	TxUnknown   TxStatus = "Unknown"
	TxPending   TxStatus = "Pending"
	TxCommitted TxStatus = "Committed"
	TxInvalid   TxStatus = "Invalid"
)

// StatusOf returns the status of a transaction from the knowledge of one node. localView is
// the view in which the node has id.SeqNo, or 0 if it has no such entry. committed is the
// last transaction that the service has committed.
func StatusOf(id TxID, localView View, committed TxID) TxStatus {
	switch {
	case committed.SeqNo >= id.SeqNo && localView == id.View:
		return TxCommitted
	case committed.SeqNo >= id.SeqNo:
		return TxInvalid
	case localView == id.View:
		return TxPending
	case committed.View > id.View:
		return TxInvalid
	default:
		return TxUnknown
	}
}

// NodeID is the lower-case hex SHA-256 of a node's DER public key.
type NodeID string

// MemberID is the lower-case hex SHA-256 of a member's DER certificate.
type MemberID string

// UserID is the lower-case hex SHA-256 of a user's DER certificate.
type UserID string

// String returns n[<hex>], the form used in messages.
func (id NodeID) String() string { return "n[" + string(id) + "]" }

// String returns m[<hex>], the form used in messages.
func (id MemberID) String() string { return "m[" + string(id) + "]" }

// String returns u[<hex>], the form used in messages.
func (id UserID) String() string { return "u[" + string(id) + "]" }
