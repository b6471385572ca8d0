package governance

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"unicode/utf8"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// transaction is an entry that wrote to governance tables, with the state before it.
type transaction struct {
	*replay
	id      synod.TxID
	maps    []kv.MapWrites
	private bool // it wrote to private tables
	roots   roots
	before  *kv.Tx
	rekeyed bool // it has a rekey for the members and nodes as they are at its end; see checkRekey
}

// row is one key of a table.
type row struct{ table, key string }

// rows has values after a transaction. nil means that the row was removed.
type rows map[row][]byte

func rowsOf(maps []kv.MapWrites) rows {
	all := rows{}
	for _, m := range maps {
		for _, k := range m.Removes {
			all[row{m.Name, string(k)}] = nil
		}
		for _, w := range m.Writes {
			all[row{m.Name, string(w.Key)}] = w.Value
		}
	}
	return all
}

// writes returns the writes to a table, or nil if there are none.
func (t *transaction) writes(table string) *kv.MapWrites {
	for i := range t.maps {
		if t.maps[i].Name == table {
			return &t.maps[i]
		}
	}
	return nil
}

// unitValue returns the value that was written to a table with a single value.
func (t *transaction) unitValue(table string) ([]byte, bool) {
	m := t.writes(table)
	if m == nil || len(m.Writes) != 1 || len(m.Removes) != 0 || !bytes.Equal(m.Writes[0].Key, tables.UnitKey()) {
		return nil, false
	}
	return m.Writes[0].Value, true
}

// tableNames returns the tables that the transaction wrote, except those that every request
// of a member writes.
func (t *transaction) tableNames() []string {
	var names []string
	for _, m := range t.maps {
		switch m.Name {
		case tables.COSEHistory, tables.COSERecentProposals, tables.Proposals, tables.ProposalsInfo:
		default:
			names = append(names, m.Name)
		}
	}
	return names
}

func (t *transaction) found(k Kind, table, key, format string, args ...any) {
	t.report.Findings = append(t.report.Findings, Finding{
		TxID: t.id, Kind: k, Table: table, Key: shownKey(key), Text: fmt.Sprintf(format, args...),
	})
}

func (t *transaction) violation(format string, args ...any) {
	t.found(Violation, "", "", format, args...)
}

func (t *transaction) event(e Event) {
	e.TxID = t.id
	t.report.Events = append(t.report.Events, e)
}

// shownKey returns a key as text, or "" for the key of a table with a single value.
func shownKey(key string) string {
	switch {
	case key == string(tables.UnitKey()):
		return ""
	case !utf8.ValidString(key):
		return fmt.Sprintf("hex:%x", key)
	}
	return key
}

// difference is a row with a different value than in the repeated run.
type difference struct {
	row
	text string
}

// compare returns the differences between the transaction's writes and those of a run. It
// ignores writes that do not change a value.
func (t *transaction) compare(want *kv.WriteSet) []difference {
	wanted, got := rowsOf(want.Maps), rowsOf(t.maps)
	var all []difference
	for r, v := range wanted {
		g, written := got[r]
		switch {
		case written && t.sameRow(r.table, v, g):
		case written:
			all = append(all, difference{r, "differs from the replay's result"})
		case !t.judged(r.table), t.unchanged(r, v):
		case r.table == tables.COSERecentProposals && v == nil: // nodes keep a proposal while it could be replayed
		default:
			all = append(all, difference{r, "is missing"})
		}
	}
	for r, v := range got {
		if _, expected := wanted[r]; !expected && !t.unchanged(r, v) && !t.ownRekey(r.table) && r.table != tables.RekeyDue && !t.ownDrop(r, v) {
			all = append(all, difference{r, "was changed without a signed request that explains it"})
		}
	}
	slices.SortFunc(all, func(a, b difference) int {
		return bytes.Compare([]byte(a.table+"\x00"+a.key), []byte(b.table+"\x00"+b.key))
	})
	return all
}

// ownDrop reports whether a row only drops an open proposal, as a node on hardware does when the
// constitution changes.
func (t *transaction) ownDrop(r row, got []byte) bool {
	source, ok := t.unitValue(tables.Constitution)
	if r.table != tables.ProposalsInfo || !ok || t.unchanged(row{tables.Constitution, string(tables.UnitKey())}, source) {
		return false
	}
	info, ok, err := tables.GetJSON[tables.ProposalInfo](t.before, r.table, []byte(r.key))
	if err != nil || !ok || info.State != tables.ProposalOpen {
		return false
	}
	info.State = tables.ProposalDropped
	want, err := tables.Marshal(info)
	return err == nil && t.sameProposal(want, got)
}

// judged reports whether a row of a table must exist if the run wrote it. There are
// exceptions. The replay does not have the state of application tables, so removed rows may
// not have existed. Services before 4.0 store no recent proposals, and services before 6.0
// store their JWT keys in other tables.
func (t *transaction) judged(table string) bool {
	switch table {
	case tables.Suspensions: // after the opening, the node's clock decides
		return false
	case tables.COSERecentProposals:
		return t.window
	case tables.JWTSigningKeys:
		return t.before.Len(tables.JWTSigningCerts) == 0 && t.before.Len(legacySigningKeys) == 0
	}
	return tables.Access(table).Category != tables.Application
}

// unchanged reports whether a row already has this value.
func (t *transaction) unchanged(r row, v []byte) bool {
	if tables.Access(r.table).Category == tables.Application {
		return false
	}
	old, ok := t.before.Get(r.table, []byte(r.key))
	if v == nil || !ok {
		return v == nil && !ok
	}
	return bytes.Equal(old, v)
}

// sameRow compares two values of a table. JSON values are equal if they have the same
// content. nil means that the row was removed.
func (t *transaction) sameRow(table string, want, got []byte) bool {
	if want == nil || got == nil {
		return want == nil && got == nil
	}
	if bytes.Equal(want, got) {
		return true
	}
	switch table {
	case tables.ModulesBytecode, tables.ModulesVersion:
		return len(got) > 0 // the text depends on the engine
	case tables.Proposals, tables.Modules, tables.MemberCerts, tables.UserCerts, tables.MemberEncryptionKeys,
		tables.NodeEndorsedCertificates, tables.JWTSigningKeyV1, tables.JWTSigningKeyIssuer:
		return false
	case tables.ProposalsInfo:
		return t.sameProposal(want, got)
	}
	return sameJSON(want, got)
}

// sameJSON reports whether two JSON texts have the same content. Nodes and the constitution
// write their fields in different orders.
func sameJSON(a, b []byte) bool {
	decode := func(b []byte) (v any, err error) {
		dec := json.NewDecoder(bytes.NewReader(b))
		dec.UseNumber()
		err = dec.Decode(&v)
		return v, err
	}
	va, errA := decode(a)
	vb, errB := decode(b)
	return errA == nil && errB == nil && json.Valid(a) && json.Valid(b) && reflect.DeepEqual(va, vb)
}

// sameProposal compares records of proposals. It ignores the text of failures, because it
// depends on the engine. It also accepts missing final votes, which some services before
// 6.0 do not store.
func (t *transaction) sameProposal(want, got []byte) bool {
	var w, g tables.ProposalInfo
	if json.Unmarshal(want, &w) != nil || json.Unmarshal(got, &g) != nil {
		return false
	}
	if w.ProposerID != g.ProposerID || w.State != g.State || !maps.Equal(w.Ballots, g.Ballots) || (w.Failure == nil) != (g.Failure == nil) {
		return false
	}
	if !t.counted && g.FinalVotes == nil && g.VoteFailures == nil {
		return true
	}
	// CCF's classic API stores no votes without ballots, and failures also while a proposal is open.
	if g.FinalVotes == nil && (len(g.Ballots)+len(g.VoteFailures) == 0 || g.State == tables.ProposalOpen) {
		return true
	}
	return maps.Equal(w.FinalVotes, g.FinalVotes) && (w.FinalVotes == nil) == (g.FinalVotes == nil) &&
		slices.Equal(slices.Sorted(maps.Keys(w.VoteFailures)), slices.Sorted(maps.Keys(g.VoteFailures)))
}
