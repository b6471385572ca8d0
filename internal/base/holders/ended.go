package holders

import "synod"

// Sizes is a transaction.
type Sizes interface {
	Versions
	Len(table string) int
}

// AnyEnded reports whether members have ever ended a key.
func AnyEnded(tx Sizes) bool { return tx.Len(endedKeys) > 0 }

// EndedSince reports whether members have ended a key in a transaction, or after it. key is its SHA-256 in hex.
func EndedSince(tx Versions, key string, since synod.SeqNo) bool {
	ended, found := tx.VersionOfPreviousWrite(endedKeys, []byte(key))
	return found && ended >= since
}
