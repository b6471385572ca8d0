package founding

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"slices"

	"synod"
	"synod/internal/base/accesstables"
	"synod/internal/base/holders"
	"synod/internal/store/tables"
)

// accessNames returns the names that a native application has given, those of the JavaScript application, and those of permits.
func accessNames(tx tables.Reader, native []string) []string {
	all := slices.Clone(native)
	if holders.HasPermits(tx) {
		all = append(all, holders.PermitTables...)
	}
	tx.ForEach(tables.Endpoints, func(_, row []byte) bool {
		var endpoint struct {
			OpenAPI map[string]json.RawMessage `json:"openapi"`
		}
		var names []string
		// Constitutions store any value here, and a malformed one must not stop a recovery.
		if json.Unmarshal(row, &endpoint) == nil && json.Unmarshal(endpoint.OpenAPI[accesstables.Extension], &names) == nil {
			all = append(all, names...)
		}
		return true
	})
	// Another tool than synod may have made the bundle. The digest of a private table would reveal its rows.
	all = slices.DeleteFunc(all, func(name string) bool { return accesstables.Check(name) != nil })
	slices.Sort(all)
	return slices.Compact(all)
}

// grantsAccess reports whether names cover a table. The node's own tables change with each signature, and never count.
func grantsAccess(names []string, table string) bool {
	return accesstables.Match(names, table) && tables.Access(table).Category != tables.Internal
}

// accessDigest returns Digests.Access. It also covers the transaction that wrote each row, because applications
// can read that. In a ledger, the later of a user's two rows holds: an old row that is written again brings the user back.
func accessDigest(tx State, names []string) string {
	if len(names) == 0 {
		return ""
	}
	h := sha256.New()
	tx.EachMap(func(table string, _ synod.SeqNo, _ int) bool {
		if grantsAccess(names, table) {
			tx.EachKey(table, func(key, value []byte, written synod.SeqNo) bool {
				hashParts(h, []byte(table), key, value, binary.BigEndian.AppendUint64(nil, uint64(written)))
				return true
			})
		}
		return true
	})
	return hex.EncodeToString(h.Sum(nil))
}
