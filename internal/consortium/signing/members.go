package signing

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"synod/internal/crypto/trusted"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// Change is a set of members, and how it differs from the one that a member knows.
type Change struct {
	Members []succession.Member `json:"members"`
	Added   []succession.Member `json:"added,omitempty"`
	Removed []succession.Member `json:"removed,omitempty"`
	Digest  string              `json:"digest"` // of Members
	// First says that the member knows no earlier set.
	First bool `json:"first,omitempty"`
}

// Digest names a set of members, so that a member confirms exactly what it has seen.
func Digest(members []succession.Member) string {
	sum := sha256.Sum256([]byte(strings.Join(succession.Keys(members), "\n") + "\n"))
	return hex.EncodeToString(sum[:])
}

func changeOf(from, to []succession.Member) *Change {
	return &Change{Members: to, Added: without(to, succession.Keys(from)), Removed: without(from, succession.Keys(to)), Digest: Digest(to), First: from == nil}
}

func without(members []succession.Member, keys []string) []succession.Member {
	return slices.DeleteFunc(slices.Clone(members), func(m succession.Member) bool { return slices.Contains(keys, m.Key) })
}

// Begin begins a member's record at its activation. checked has the members that the activation has
// compared or shown. If the member knows the members already, or checked is nil, Begin only follows what
// members have signed. Only those who are inactive in checked can be awaited.
func Begin(node *evidence.Gatherer, in Input, checked []succession.Member) (*Output, error) {
	d, err := newDecision(node, in)
	if err != nil {
		return nil, err
	}
	err = d.resume(Recovery{})
	if err != nil {
		return nil, err
	}
	if d.record.Consortium == nil && checked != nil {
		inactive := succession.InactiveKeys(checked)
		d.believe(checked, slices.DeleteFunc(d.awaitedAfter(nil), func(key string) bool { return !slices.Contains(inactive, key) }))
		d.advance()
	}
	return d.finish()
}

// MembersChanged reports whether a roster has other members than the member's record of this service.
func MembersChanged(in Input, roster Roster) (bool, error) {
	all, err := ParseRecords(in.Records)
	if err != nil {
		return false, err
	}
	service, err := trusted.Parse([]byte(in.Service))
	if err != nil {
		return false, err
	}
	record := all.Of(service.Fingerprint())
	if record == nil || record.Consortium == nil {
		return false, nil
	}
	members, err := roster.Members()
	inactive := succession.InactiveKeys(members)
	activated := slices.ContainsFunc(record.Consortium.Awaited(), func(key string) bool { return !slices.Contains(inactive, key) })
	return activated || Digest(members) != Digest(record.Consortium.Members) || !slices.Equal(roster.operators(), record.Operators), err
}

// WithOperators returns the records with the operators of a roster, or nil if nothing changes. While keepers sign the
// recoveries, a member's record stays at an earlier key, and would never learn who vouches for the next one.
func WithOperators(in Input, roster Roster) ([]byte, error) {
	all, err := ParseRecords(in.Records)
	if err != nil {
		return nil, err
	}
	service, err := trusted.Parse([]byte(in.Service))
	if err != nil {
		return nil, err
	}
	record := all.Of(service.Fingerprint())
	if record == nil && consortiumOf(in.Policy) != nil && !all.IsCopy(service.Fingerprint()) {
		record = all.Of(in.Policy.Service[0].Value) // the trust file has led from that key to this one
	}
	if record == nil || slices.Equal(roster.operators(), record.Operators) {
		return nil, nil
	}
	record.Operators = roster.operators()
	return all.Encode()
}

// Follow moves a record on by what members have signed. It signs the present members only if they follow
// from the record, and some trust files would not follow without that.
func Follow(node *evidence.Gatherer, in Input) (*Output, error) {
	d, err := newDecision(node, in)
	if err != nil {
		return nil, err
	}
	err = d.resume(Recovery{})
	if err != nil {
		return nil, err
	}
	return d.finish()
}

// Confirm signs the present members. digest is that of a Change which the member has seen and accepted.
func Confirm(node *evidence.Gatherer, in Input, digest string) (*Output, error) {
	d, err := newDecision(node, in)
	if err != nil {
		return nil, err
	}
	if digest != Digest(d.members) {
		return nil, refuse(ReasonUnproven, "the service lists other members than those with the digest %.64q", digest)
	}
	err = d.resume(Recovery{})
	if err != nil {
		return nil, err
	}
	d.out.Change = d.out.Unproven
	d.believe(d.members, d.awaitedAfter(d.record.Consortium))
	d.signMembers(d.members, "", d.out.Change != nil)
	return d.finish()
}

// signMembers adds a statement about members. Unless afresh is set, the member's last statement serves
// if it says the same, so that a repeated command does not fill the service's table.
func (d *decision) signMembers(members []succession.Member, proposal string, afresh bool) {
	s := d.statement(succession.KindMembers)
	s.Members = succession.Keys(members)
	s.Proposal = proposal
	for _, last := range newest(d.record.Sets, 1) {
		if !afresh && last.Proposal == proposal && slices.Equal(last.Members, s.Members) && d.isPresent(last.Root) {
			d.due = append(d.due, last)
			return
		}
	}
	d.record.Sets = newest(append(d.record.Sets, s), setsMax)
	d.due = append(d.due, s)
}

// repeatMembers repairs the way from old trust files to the present members. A recovery can cut signatures
// off, and those under a key whose succession stayed incomplete count for nobody.
func (d *decision) repeatMembers() {
	if d.out.Unproven != nil {
		return
	}
	files := d.record.consortia()
	if d.file != nil {
		files = append(files, d.file)
	}
	for _, s := range d.record.Sets {
		// The statement of a vote precedes its ballot in the ledger. If it is missing, so is the ballot,
		// and the member may have changed its mind. A confirmed set was in force.
		if s.Proposal == "" {
			d.due = append(d.due, s)
		}
	}
	behind := slices.ContainsFunc(files, func(c *succession.Consortium) bool { return !d.provesMembers(c) })
	if behind || (!d.in.Keeper && d.isMissed()) {
		d.signMembers(d.members, "", false)
	}
}
