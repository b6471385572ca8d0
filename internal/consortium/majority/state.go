package majority

import (
	"encoding/json"
	"maps"
	"slices"

	"synod"
	"synod/internal/govwire/displayname"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// State is what a member keeps from one poll to the next.
type State struct {
	// Rows is nil while no node has shown them. Then only the member's own vote counts, and its effect is the service's word.
	Rows Rows                 `json:"rows"`
	Open map[string]*Proposal `json:"open"` // by ID
	// Unread has the proposals that were open when the rows were taken, if their signatures could not be read
	// then. These follow the transaction BeforeUnread.
	Unread       []string   `json:"unread,omitempty"`
	BeforeUnread synod.TxID `json:"before_unread,omitzero"`
	// LastWrite is the last transaction that wrote to any proposal.
	LastWrite synod.SeqNo `json:"last_write"`
	// Added has the members who have come after the rows were taken, and so are no founders.
	Added []synod.MemberID `json:"added,omitempty"`
	// Hardware says that the service has ever run on hardware.
	Hardware bool `json:"hardware,omitempty"`
}

// Support notes open proposals of which only the member's own support is known.
func (s *State) Support(ids []string) {
	for _, id := range ids {
		s.open(id, &Proposal{Supported: true})
	}
}

// Proposal is an open proposal, with the signatures that were verified.
type Proposal struct {
	// Text is nil unless a member's signature of it was verified. Signature is that signature.
	Text      []byte `json:"text,omitempty"`
	Signature []byte `json:"signature,omitempty"`
	// Made is its transaction, and After the State.LastWrite before that.
	Made  synod.SeqNo `json:"made,omitempty"`
	After synod.SeqNo `json:"after,omitempty"`

	Yes []synod.MemberID `json:"yes,omitempty"`
	// Supported says that the member has submitted it, or has cast a ballot that may be a yes.
	Supported bool `json:"supported,omitempty"`
	// No has those who have voted against any text.
	No []synod.MemberID `json:"no,omitempty"`
}

// Rows has the rows of some of founding.VotedGroups, by table and key. A State has only those of founding.RuleTables.
// It is a tables.Reader.
type Rows map[string]map[string][]byte

// NewRows returns nil for an empty list.
func NewRows(list []founding.Row) Rows {
	if len(list) == 0 {
		return nil
	}
	rows := Rows{}
	for _, row := range list {
		if groupOf(row.Table) != "" {
			rows.put(row)
		}
	}
	return rows
}

// Add puts the rows of one group in, and ignores all others.
func (r Rows) Add(group string, list []founding.Row) {
	for _, row := range list {
		if founding.GroupOf(row.Table) == group {
			r.put(row)
		}
	}
}

// Of returns the rows of a group; see founding.RowsOfGroup.
func (r Rows) Of(group string) []founding.Row {
	return founding.RowsOfGroup(r, group, slices.Sorted(maps.Keys(r)))
}

// Digest returns that of a group.
func (r Rows) Digest(group string) string {
	return founding.DigestOfGroup(r, group, slices.Sorted(maps.Keys(r)))
}

func (r Rows) put(row founding.Row) {
	if r[row.Table] == nil {
		r[row.Table] = map[string][]byte{}
	}
	r[row.Table][string(row.Key)] = row.Value
}

// Get returns a row.
func (r Rows) Get(table string, key []byte) ([]byte, bool) {
	value, ok := r[table][string(key)]
	return value, ok
}

// Has reports whether a row exists.
func (r Rows) Has(table string, key []byte) bool {
	_, ok := r.Get(table, key)
	return ok
}

// ForEach visits the rows of a table in the order of their keys, as a node does.
func (r Rows) ForEach(table string, visit func(key, value []byte) bool) {
	for _, key := range slices.Sorted(maps.Keys(r[table])) {
		if !visit([]byte(key), r[table][key]) {
			return
		}
	}
}

func (r Rows) memberNames() map[string]string {
	names := map[string]string{}
	r.ForEach(tables.Members, func(id, row []byte) bool {
		var info tables.MemberInfo
		_ = json.Unmarshal(row, &info) // without data, the certificate has the name
		certificate, _ := r.Get(tables.MemberCerts, id)
		names[string(id)] = displayname.OfJSON(info.MemberData, string(certificate))
		return true
	})
	return names
}

// Match reports whether these are the rows of an anchor.
func (r Rows) Match(anchor *founding.Anchor) bool {
	return r != nil && maps.Equal(founding.RuleDigests(r), anchor.Tables.OfRules())
}

// MarshalJSON writes a list, because keys need not be text.
func (r Rows) MarshalJSON() ([]byte, error) { return json.Marshal(founding.RowsOf(r)) }

// UnmarshalJSON reads what MarshalJSON writes.
func (r *Rows) UnmarshalJSON(text []byte) error {
	var list []founding.Row
	err := json.Unmarshal(text, &list)
	*r = NewRows(list)
	return err
}

// groupOf returns "" for a table that is none of founding.RuleTables.
func groupOf(table string) string {
	group := founding.GroupOf(table)
	if founding.RuleTables[group] == nil {
		return ""
	}
	return group
}
