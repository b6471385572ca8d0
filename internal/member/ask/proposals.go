package ask

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/reason"
	"synod/internal/consortium/readers"
	"synod/internal/consortium/rules"
	"synod/internal/consortium/tally"
	"synod/internal/govwire/displayname"
	"synod/internal/govwire/proposals"
	"synod/internal/member/propdiff"
	"synod/internal/member/replacement"
	"synod/internal/store/tables"
)

// Ended is a proposal that has ended, with the members and the rules of that time.
type Ended struct {
	client.Proposal // its TxID is the transaction that has ended it

	Body         []byte
	Title        string
	CreatedAt    time.Time // as the proposer signed it; zero if that is not known
	ProposerName string
	Tally        *tally.Tally
	Comments     map[synod.MemberID]string
	Names        map[string]string // of the members, by ID
	// Outdated means that Tally and Names are those of the present members and rules, although they have changed since.
	Outdated bool
}

// A tally depends on votingTables, and a title on stateTables.
var (
	votingTables = []string{tables.Members, tables.MemberCerts, tables.MemberEncryptionKeys, tables.Constitution}
	stateTables  = append([]string{tables.Users, tables.UserCerts}, votingTables...)
)

// replay is the state of governance before a transaction.
type replay struct {
	rows  map[string]map[string][]byte // of stateTables
	names map[string]string            // of members and users, also of former ones
	open  map[string]*Ended

	present *tally.Electorate // replaces rows, unless it is nil
	changed synod.SeqNo       // the last write to votingTables
}

// newReplay takes nil if the replay begins with the service's first transaction. Otherwise present stands in for the
// members and rules of that time.
func newReplay(present *tally.Electorate) *replay {
	return &replay{rows: map[string]map[string][]byte{}, names: map[string]string{}, open: map[string]*Ended{}, present: present}
}

// add applies the next transaction, and returns the proposals that it ends.
func (r *replay) add(id synod.TxID, writes []readers.Write) []*Ended {
	ended := r.decide(id, writes)
	r.store(writes)
	if slices.ContainsFunc(writes, func(w readers.Write) bool { return slices.Contains(votingTables, w.Map) }) {
		r.changed = id.SeqNo
	}
	return ended
}

// decide returns the proposals that a transaction ends. It comes before store, because the same transaction can
// remove those who have voted.
func (r *replay) decide(id synod.TxID, writes []readers.Write) (ended []*Ended) {
	var tx proposals.Transaction
	for _, w := range writes {
		if !w.Deleted {
			tx.AddReadable(w.Map, w.Key, w.Value)
		}
	}
	for proposal, body := range tx.Bodies {
		p := &Ended{Body: body, Title: r.title(body)}
		const yearMax = 1 << 35 // seconds; JSON has no years above 9999
		at := tx.Cause().Header.CreatedAt
		if at > 0 && at < yearMax {
			p.CreatedAt = time.Unix(int64(at), 0).UTC()
		}
		r.open[proposal] = p
	}
	for _, proposal := range slices.Sorted(maps.Keys(tx.Infos)) {
		p, info := r.open[proposal], tx.Infos[proposal]
		if p == nil || info.State == tables.ProposalOpen {
			continue
		}
		delete(r.open, proposal)
		p.ID, p.TxID = proposal, id
		p.end(info, r.electorate(len(info.Ballots) > 0))
		ended = append(ended, p)
	}
	return ended
}

func (p *Ended) end(info tables.ProposalInfo, e *tally.Electorate) {
	p.Proposer, p.State, p.BallotCount = info.ProposerID, client.ProposalState(info.State), len(info.Ballots)
	p.Failure = (*client.ScriptFailure)(info.Failure)
	p.FinalVotes, p.VoteFailures = map[string]bool{}, map[string]client.ScriptFailure{}
	for id, vote := range info.FinalVotes {
		p.FinalVotes[string(id)] = vote
	}
	for id, failure := range info.VoteFailures {
		p.VoteFailures[string(id)] = client.ScriptFailure(failure)
	}
	p.Tally = e.Count(info, p.Body)
	p.Comments, p.Names = map[synod.MemberID]string{}, map[string]string{}
	for id, script := range info.Ballots {
		comment := reason.CommentOf(script)
		if comment != "" {
			p.Comments[id] = comment
		}
	}
	for id, name := range e.Names() {
		p.Names[string(id)] = name
	}
	p.ProposerName = p.Names[string(p.Proposer)]
}

func (r *replay) store(writes []readers.Write) {
	for _, w := range writes {
		switch {
		case !slices.Contains(stateTables, w.Map):
		case w.Deleted:
			delete(r.rows[w.Map], string(w.Key))
		case r.rows[w.Map] == nil:
			r.rows[w.Map] = map[string][]byte{string(w.Key): w.Value}
		default:
			r.rows[w.Map][string(w.Key)] = w.Value
		}
	}
	for _, w := range writes {
		id := string(w.Key)
		switch {
		case w.Deleted:
		case w.Map == tables.Members, w.Map == tables.MemberCerts:
			m := r.member(id)
			r.names[id] = displayname.OfJSON(m.Data, m.Certificate)
		case w.Map == tables.Users, w.Map == tables.UserCerts:
			var user struct {
				Data json.RawMessage `json:"user_data"`
			}
			_ = json.Unmarshal(r.rows[tables.Users][id], &user) // without data, the certificate has the name
			r.names[id] = displayname.OfJSON(user.Data, string(r.rows[tables.UserCerts][id]))
		}
	}
}

func (r *replay) member(id string) client.MemberInfo {
	return propdiff.MemberInRows([]byte(id), r.rows[tables.Members][id], r.rows[tables.MemberCerts][id], r.rows[tables.MemberEncryptionKeys][id])
}

func (r *replay) members() (all []client.MemberInfo) {
	for _, id := range slices.Sorted(maps.Keys(r.rows[tables.Members])) {
		all = append(all, r.member(id))
	}
	return all
}

func (r *replay) constitution() []byte { return r.rows[tables.Constitution][string(tables.UnitKey())] }

func (r *replay) title(body []byte) string {
	if r.present != nil {
		for id, name := range r.present.Names() {
			r.names[string(id)] = name
		}
		return propdiff.DescribedIn(r.present.Constitution).Title(body, r.names)
	}
	if replacement.Claimed(body) != nil {
		title := propdiff.ReplacementTitle(replacement.Service{Members: r.members()}.Recognise(body))
		if title != "" {
			return title
		}
	}
	var described propdiff.Described
	if propdiff.HasOwnAction(body) {
		described = propdiff.DescribedInRow(r.constitution())
	}
	return described.Title(body, r.names)
}

// electorate reads the rules only if withRules is set: they are large, and most proposals need no vote.
func (r *replay) electorate(withRules bool) *tally.Electorate {
	if r.present != nil {
		return r.present
	}
	e := &tally.Electorate{KnownNames: r.names}
	if withRules {
		_ = json.Unmarshal(r.constitution(), &e.Constitution) // without the row, the rules are unknown
		e.Rules = rules.Of(e.Constitution)
	}
	for _, m := range r.members() {
		e.Members = append(e.Members, tally.Member{
			ID: m.ID, Name: r.names[string(m.ID)], Active: m.Status == string(tables.MemberActive),
			Data: m.Data, HasEncryptionKey: m.PublicEncryptionKey != "",
		})
	}
	return e
}
