package readers

import (
	"cmp"
	"fmt"
	"slices"

	"synod"
)

// Question is the title of an Answer.
const Question = "Who can read this?"

// Source says where a Record comes from.
type Source string

// The sources.
const (
	FromLedger Source = "ledger" // ledger files, whose signatures the caller has checked
	FromNode   Source = "node"   // a node that the user has named
	FromServer Source = "server" // a node that the operator's server or cluster has named
)

// Answer says who can read a service's private data.
type Answer struct {
	Source Source `json:"source"`
	// Complete reports whether the answer covers each transaction from the first one up to UpTo.
	Complete bool       `json:"complete"`
	UpTo     synod.TxID `json:"up_to,omitzero"`
	Shares   []Shares   `json:"shares"`
	// OneParty says whether the shares of one party alone open, or have ever opened, some of the data.
	// Those that a member gets by activating count too.
	OneParty Verdict  `json:"one_party"`
	Operator Operator `json:"operator"`
	Keys     []Key    `json:"keys"`
	// Sections has all of the above in sentences, and what they rest on.
	Sections []Section `json:"sections"`
}

// When says which data a set of shares opens.
type When string

// The values of When.
const (
	Now        When = "now"         // all data
	OnceActive When = "once_active" // all data, when the remaining members have activated; that needs no vote
	Earlier    When = "earlier"     // the data up to a change of the ledger secret
)

// Shares is a set of recovery shares that were issued together. Shares of different sets cannot be combined.
type Shares struct {
	When      When        `json:"when"`
	IssuedAt  synod.SeqNo `json:"issued_at,omitempty"`
	OpensUpTo synod.SeqNo `json:"opens_up_to,omitempty"` // only for Earlier
	Threshold int         `json:"threshold"`
	Parties   []Party     `json:"parties"`
	// Groups has the groups of parties that open the data and need each of their parties, smallest first.
	Groups [][]string `json:"groups"`
	// MoreGroups reports that Groups is cut off. No missing group is smaller than a listed one.
	MoreGroups bool `json:"more_groups,omitempty"`
}

// Key is an encryption key that a member has, or once had.
type Key struct {
	Fingerprint string         `json:"fingerprint"`
	Member      synod.MemberID `json:"member_id"`
	Name        string         `json:"name"`
	From        synod.SeqNo    `json:"from,omitempty"`  // the transaction that set it; 0 if that was not read
	Until       synod.SeqNo    `json:"until,omitempty"` // the transaction that replaced or removed it
}

// Unread returns the answer for a service of which nothing could be read.
func Unread(source Source, why string) *Answer {
	r := &Record{}
	r.Doubt(why)
	return r.Answer(source)
}

// Answer evaluates the record.
func (r *Record) Answer(source Source) *Answer {
	if r.size() > sizeMax {
		return Unread(source, fmt.Sprintf("the record has more than %d members, keys and shares", sizeMax))
	}
	if len(r.Members) == 0 && len(r.Doubts) == 0 {
		return Unread(source, "the record has no members")
	}
	a := &Answer{Source: source, Complete: len(r.Doubts) == 0, UpTo: r.UpTo, Keys: []Key{}}
	people := newDirectory(r)
	for _, key := range r.Keys {
		key.Name = people.name(key.Member)
		key.Member = synod.MemberID(cut(string(key.Member), nameMax))
		key.Fingerprint = cut(key.Fingerprint, nameMax)
		a.Keys = append(a.Keys, key)
	}
	slices.SortStableFunc(a.Keys, func(x, y Key) int { return cmp.Compare(x.Name, y.Name) })
	a.Shares = r.shares(people)
	switch {
	case slices.ContainsFunc(a.Shares, func(s Shares) bool { return len(s.Groups[0]) == 1 }):
		a.OneParty = Yes
	case a.Complete:
		a.OneParty = No
	default:
		a.OneParty = Unknown
	}
	a.Operator = r.operator(a.Shares, people)
	a.Sections = a.sections(r)
	return a
}

// shares returns the sets of shares that some group can open, newest first.
func (r *Record) shares(people *directory) []Shares {
	all := []Shares{}
	add := func(when When, set issue) {
		s := Shares{When: when, IssuedAt: set.At, OpensUpTo: set.OpensUpTo, Threshold: max(set.Threshold, 1), Parties: people.parties(set)}
		s.Groups, s.MoreGroups = smallestGroups(s.Parties, s.Threshold)
		if len(s.Groups) > 0 {
			all = append(all, s)
		}
	}
	next := r.onceActive()
	isIssued := func(set issue) bool { return set.OpensUpTo == 0 && people.withGroups(set).covers(next) }
	if !slices.ContainsFunc(r.Issues, isIssued) {
		add(OnceActive, next)
	}
	for _, set := range slices.Backward(r.Issues) {
		if set.OpensUpTo == 0 {
			add(Now, set)
		} else {
			add(Earlier, set)
		}
	}
	return all
}
