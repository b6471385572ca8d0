package govwire

import (
	"encoding/json"

	"synod"
	"synod/internal/store/tables"
)

// Member is an element of the List at PathMembers.
type Member struct {
	ID            synod.MemberID      `json:"memberId"`
	Status        tables.MemberStatus `json:"status"`
	Data          json.RawMessage     `json:"memberData"`
	Certificate   string              `json:"certificate"`         // PEM
	EncryptionKey string              `json:"publicEncryptionKey"` // PEM, or ""
	Role          tables.RecoveryRole `json:"recoveryRole"`
	Keeper        *Keeper             `json:"keeper"` // nil if the member has never had one
	// Admitted says that an inactive member is no founder. It is only set if the constitution records that.
	Admitted bool `json:"admitted"`
}

// Keeper describes a member's newest delegation.
type Keeper struct {
	Key     string      `json:"key"` // the fingerprint, or "" after a revocation
	Since   synod.SeqNo `json:"since"`
	Revoked synod.SeqNo `json:"revoked"`
}

// KeeperKey returns the fingerprint of the member's present keeper, or "".
func (m Member) KeeperKey() string {
	if m.Keeper == nil {
		return ""
	}
	return m.Keeper.Key
}

// KeeperMessages is an element of the List at PathKeepers: a member's newest delegation, and its keeper's newest report.
type KeeperMessages struct {
	Member     synod.MemberID `json:"memberId"`
	Delegation []byte         `json:"delegation"`
	Report     []byte         `json:"report"`
}

// User is an element of the List at PathUsers.
type User struct {
	ID          string          `json:"userId"`
	Data        json.RawMessage `json:"userData"`    // the whole row, {"user_data": …}, or null
	Certificate string          `json:"certificate"` // PEM
}
