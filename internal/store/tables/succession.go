package tables

// SignedStatements is one row of Successions: a member's COSE_Sign1 messages, oldest first.
type SignedStatements []Bytes

// The limits of a row of Successions. Each client with a trust file fetches all rows after a recovery, so one
// member must not be able to make them large. A succession takes about 2 kB.
const (
	SuccessionSizeMax   = 40 << 10 // bytes in one message
	successionsSizeMax  = 1 << 20  // bytes in all messages of one member
	successionsCountMax = 500      // messages of one member
)

// With returns the row with one more message. The oldest ones make room, so a member can always sign.
func (row SignedStatements) With(message []byte) SignedStatements {
	size := len(message)
	first := len(row)
	for first > 0 && len(row)-first+1 < successionsCountMax && size+len(row[first-1]) <= successionsSizeMax {
		first--
		size += len(row[first])
	}
	return append(row[first:len(row):len(row)], message)
}

// KeeperSuffix follows the member's ID in the key of its keepers' row of Successions. In the member's own
// row, a stolen keeper could push out what the member has signed.
const KeeperSuffix = "/keeper"

// SuccessionsKey returns the key of the row for a member's statement, or for its keeper's.
func SuccessionsKey(member string, byKeeper bool) []byte {
	if byKeeper {
		return []byte(member + KeeperSuffix)
	}
	return []byte(member)
}

// SignedRecovery is a row of SignedRecoveries.
type SignedRecovery struct {
	Previous  uint64 `json:"previous"`   // first seqno of the service that was recovered
	ByKeepers bool   `json:"by_keepers"` // a majority of keepers has signed before any person. Keepers accept no loss of what they have seen
}
