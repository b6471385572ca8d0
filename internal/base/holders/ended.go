package holders

import (
	"strconv"

	"synod"
)

// The tables with the keys that have ended, by their SHA-256 in hex. A ledger knows only certificates' fingerprints,
// so it refuses each certificate of such a key that has got its roles before. A row has the number of the key's last
// ending: a key can get a role again, and a member must notice if a restore undoes only the second ending.
const (
	EndedByMembers        = "public:ccf.gov.synod.ended_keys"
	EndedByAdministrators = "public:confidentialledger.ended_keys"
)

// EndedTables has both of them.
var EndedTables = []string{EndedByMembers, EndedByAdministrators}

// EndedAt returns the last transaction that has ended a key, or 0.
func EndedAt(tx Versions, key string) (last synod.SeqNo) {
	for _, table := range EndedTables {
		written, _ := tx.VersionOfPreviousWrite(table, []byte(key))
		last = max(last, written)
	}
	return last
}

// Ending returns the number of a key's last ending, or 0.
func Ending(tx Reader, key string) (last int) {
	for _, table := range EndedTables {
		row, _ := tx.Get(table, []byte(key))
		number, _ := strconv.Atoi(string(row)) // 0 without a row
		last = max(last, number)
	}
	return last
}

// NextEnding returns the row that ends a key once more. Its number is at least least.
func NextEnding(tx Reader, key string, least int) []byte {
	return []byte(strconv.Itoa(max(Ending(tx, key)+1, least)))
}
