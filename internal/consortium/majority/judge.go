package majority

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"

	"synod"
	"synod/internal/base/words"
	"synod/internal/crypto/identity"
	"synod/internal/govwire/proposals"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// Write is one write of a transaction, as a change feed has it.
type Write struct {
	Map     string `json:"map"`
	Key     []byte `json:"key"`
	Value   []byte `json:"value"`
	Deleted bool   `json:"deleted"`
}

// Judge moves a State through the transactions of a feed of Tables. All of the feed is the service's word.
type Judge struct {
	*State
	Member *x509.Certificate // whose own yes is enough; may be nil
	Keys   []string          // that the service has had
	// RootAt returns the root of so many transactions, in the history that the member has verified. It may
	// add the unverified roots of about count smaller sizes, the largest first.
	RootAt   func(size, count synod.SeqNo) (root [32]byte, claimed [][32]byte, err error)
	Searched Searches // may be nil
	// OpenBefore reads the proposals since State.BeforeUnread that are open before a transaction.
	OpenBefore func(synod.SeqNo) (map[string]*Proposal, error)
	// AllDecisions calls it even for a proposal that changes no rule. That can take longer than a keeper's poll.
	AllDecisions bool

	Findings
}

// Findings say which changes the votes explain.
type Findings struct {
	Writes   FirstWrites
	Disputed map[string]string // by group: why a write to it has no consent
	Seated   []synod.MemberID  // the hosts who have got a seat by a vote
	// Decisions has the last decisionsMax proposals that a majority has passed.
	Decisions []Decision
	// Recoveries has those that have added to the join policy on hardware. The caller must verify them.
	Recoveries []founding.Statement

	last map[string]synod.SeqNo // by group
}

// FirstWrites has the first two transactions that wrote to each group. A second one may have undone the first.
type FirstWrites map[string][]synod.SeqNo

// Note takes a write.
func (w FirstWrites) Note(group string, seqno synod.SeqNo) {
	if len(w[group]) < 2 && !slices.Contains(w[group], seqno) {
		w[group] = append(w[group], seqno)
	}
}

const decisionsMax = 100

// Decision is a proposal that a majority has passed.
type Decision struct {
	Proposal    string
	SeqNo       synod.SeqNo // that has accepted it
	Text        []byte
	Actions     []Action // see ActionsOf
	Yes, Voters int
	Supported   bool // by the member
	// Constitution is the row of the constitution that has run the actions, and so says what they mean.
	Constitution []byte
	// Names has the names of the members before the decision, by ID.
	Names map[string]string
}

// Tables returns those that a Judge reads.
func Tables() []string {
	names := append(slices.Clone(founding.RequestTables), tables.Seats)
	for _, group := range founding.RuleTables {
		names = append(names, group...)
	}
	return names
}

// Cover reports whether each write to a group has consent, up to its last one. f may be nil.
func (f *Findings) Cover(group string, last synod.SeqNo) bool {
	return f != nil && last > 0 && f.last[group] == last && f.Disputed[group] == ""
}

// Dispute notes why a change of a group has no consent. The first reason stays.
func (f *Findings) Dispute(group, why string) {
	if f.Disputed == nil {
		f.Disputed = map[string]string{}
	}
	if f.Disputed[group] == "" {
		f.Disputed[group] = why
	}
}

func (f *Findings) noteWrite(group string, seqno synod.SeqNo) {
	if f.last == nil {
		f.last, f.Writes = map[string]synod.SeqNo{}, FirstWrites{}
	}
	f.Writes.Note(group, seqno)
	f.last[group] = seqno
}

// Add judges the next transaction. The error is one of RootAt or OpenBefore.
func (j *Judge) Add(seqno synod.SeqNo, writes []Write) error {
	tx := decode(writes)
	unread := j.readLate(tx.Accepted, seqno, writes)
	j.noteRequest(seqno, tx)
	vote := j.tally(tx) // by the members before the transaction
	vote.SeqNo = seqno
	var needy []change
	for _, c := range j.apply(seqno, writes) {
		switch {
		case groupOf(c.Map) != "" && c.repeatsField():
			j.Dispute(groupOf(c.Map), fmt.Sprintf("the row %.70q of %s has a field twice", c.Key, c.Map))
		case !j.isRoutine(c, writes, tx):
			needy = append(needy, c.parts()...)
		}
	}
	if unread != nil && len(needy) > 0 && !vote.unchecked {
		return unread
	}
	if vote.refusal == "" && len(needy) > 0 {
		err := j.bind(vote)
		if err != nil {
			return err
		}
	}
	for _, c := range needy {
		j.judge(c, vote)
	}
	if vote.refusal == "" && vote.hasMajority() {
		j.Decisions = append(j.Decisions[max(0, len(j.Decisions)-decisionsMax+1):], vote.Decision)
	}
	j.close(seqno, tx)
	return nil
}

// vote is the proposal that a transaction has accepted.
type vote struct {
	Decision
	proposal *Proposal
	refusal  string // why it explains nothing
	// lacks says why a majority is not enough under the constitution.
	lacks string
	// unchecked says that the member has agreed, and that the effects are the service's word.
	unchecked bool
}

func (v *vote) hasMajority() bool { return 2*v.Yes > v.Voters }

func (j *Judge) tally(tx *proposals.Transaction) *vote {
	p := j.Open[tx.Accepted]
	name := "proposal " + words.ShortID(tx.Accepted)
	switch {
	case tx.Accepted == "":
		return &vote{refusal: "no proposal was accepted in that transaction"}
	case p == nil:
		return &vote{refusal: "the node has not shown the signed text of " + name}
	}
	v := &vote{Decision: Decision{Proposal: tx.Accepted, Text: p.Text, Actions: ActionsOf(p.Text, j.Rows), Supported: p.Supported}, proposal: p}
	v.Constitution, _ = j.Rows.Get(tables.Constitution, tables.UnitKey())
	v.Names = j.Rows.memberNames()
	v.Yes, v.Voters = j.count(p.Yes)
	if v.Supported && j.Member != nil { // a ballot is a script, so the service may count it as a no
		own, info := identity.MemberIDOf(j.Member.Raw), tx.Infos[tx.Accepted]
		_, hasBallot := info.Ballots[own]
		v.Supported = !hasBallot || info.FinalVotes[own]
	}
	// The host of virtual nodes can read everything anyway.
	v.unchecked = v.Supported && (j.Rows == nil || !j.Hardware)
	switch {
	case v.Supported:
	case v.hasMajority():
		v.lacks = j.lacksVotes(name, p, v.Constitution)
	case j.Rows == nil:
		v.refusal = "you have not voted for " + name + ", and the node does not show enough to verify the other ballots"
	default:
		v.refusal = fmt.Sprintf("%s has the signed yes of only %d of %d members", name, v.Yes, v.Voters)
	}
	return v
}

// bind refuses a vote whose ballots are not for its text.
func (j *Judge) bind(v *vote) error {
	if v.unchecked {
		return nil
	}
	bound, err := j.isBound(v.Proposal, v.proposal)
	if err == nil && !bound {
		v.refusal = "the text that the node shows for proposal " + words.ShortID(v.Proposal) + " is another proposal's, or has counted before"
	}
	// Only the constitution knows what one of its own actions does.
	v.unchecked = v.Supported && slices.ContainsFunc(v.Actions, Action.isCustom)
	return err
}

// change is a write that has changed a row.
type change struct {
	Write
	old  []byte // nil if there was no row
	rows Rows   // after the transaction
}

// apply returns the changes of the rules and the seats. Without rows, each write counts as one.
func (j *Judge) apply(seqno synod.SeqNo, writes []Write) []change {
	var changes []change
	for _, w := range writes {
		group := groupOf(w.Map)
		if group == "" && w.Map == tables.Seats && !w.Deleted {
			changes = append(changes, change{Write: w})
		}
		if group == "" {
			continue
		}
		j.noteWrite(group, seqno)
		old, had := j.Rows.Get(w.Map, w.Key)
		switch {
		case j.Rows == nil:
		case had != w.Deleted && bytes.Equal(old, w.Value):
			continue
		case w.Deleted:
			delete(j.Rows[w.Map], string(w.Key))
		default:
			j.noteAdded(w, had)
			j.Rows.put(founding.Row{Table: w.Map, Key: w.Key, Value: w.Value})
		}
		changes = append(changes, change{w, old, j.Rows})
	}
	return changes
}

func (j *Judge) judge(c change, v *vote) {
	why := cmp.Or(v.refusal, v.lacks)
	if why == "" && !v.unchecked && !slices.ContainsFunc(v.Actions, c.isNamedBy) {
		why = fmt.Sprintf("the signed text of proposal %s does not name the row %.70q of %s", words.ShortID(v.Proposal), c.Key, c.Map)
	}
	switch {
	case c.Map == tables.Seats && why == "":
		j.Seated = append(j.Seated, hostOf(c))
	case groupOf(c.Map) != "" && why != "":
		j.Dispute(groupOf(c.Map), why)
	}
}

func hostOf(seat change) synod.MemberID {
	var row tables.Seat
	_ = json.Unmarshal(seat.Value, &row) // an unreadable seat has no host
	return row.HostID
}

// allowLists are the tables of the join policy in which fewer rows admit fewer nodes. An empty list of chips,
// for example, admits all.
var allowLists = []string{
	tables.VirtualHostData, tables.VirtualMeasurements, tables.SNPHostData, tables.SNPMeasurements, tables.SNPUVMEndorsements,
	tables.TDXHostData, tables.TDXMeasurements, tables.TDXGracePeriod, tables.AzureCVMHostData, tables.AzureCVMMeasurements,
}

// isRoutine reports whether a change needs no vote.
func (j *Judge) isRoutine(c change, all []Write, tx *proposals.Transaction) bool {
	switch {
	case c.Deleted:
		return slices.Contains(allowLists, c.Map) // as when the operator removes replaced code
	case tx.Accepted != "":
		return false
	case groupOf(c.Map) == founding.GroupJoinPolicy:
		return slices.ContainsFunc(all, j.noteRecovery)
	}
	isAck := func(w Write) bool { return w.Map == tables.MemberAcks && bytes.Equal(w.Key, c.Key) }
	return c.Map == tables.Members && slices.ContainsFunc(all, isAck) && (j.Rows == nil || c.onlyActivates())
}

// noteRecovery reports whether a write is the statement of a recovery, which adds the code of its first node.
func (j *Judge) noteRecovery(w Write) bool {
	if w.Map != tables.Foundings {
		return false
	}
	if j.Rows == nil || !j.Hardware {
		return true
	}
	var row tables.Founding
	_ = json.Unmarshal(w.Value, &row) // the statement is then empty
	s, err := founding.Parse(row.Statement)
	if err != nil || s.Tables.JoinPolicy != founding.RuleDigests(j.Rows)[founding.GroupJoinPolicy] {
		return false
	}
	j.Recoveries = append(j.Recoveries, *s)
	return true
}
