package signing

import (
	"encoding/json"
	"fmt"
	"slices"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// Vote signs the members that a proposal makes, and the firmware that it allows. Call it before a plain ballot in
// favour, and for no other ballot. body must be the text that the member has written or reviewed.
//
// Output.Change is nil if the members stay the same. If proposalID is empty, or the service would refuse
// the ballot, Vote only returns the change and the firmware.
func Vote(node *evidence.Gatherer, in Input, proposalID string, body []byte) (*Output, error) {
	return vote(node, in, proposalID, body, true)
}

// VoteUnread is Vote for a member who knows only the proposal's ID, and has body from the service. It signs
// only what another member has signed for this ID. Otherwise the service's key could name the members.
func VoteUnread(node *evidence.Gatherer, in Input, proposalID string, body []byte) (*Output, error) {
	return vote(node, in, proposalID, body, false)
}

func vote(node *evidence.Gatherer, in Input, proposalID string, body []byte, read bool) (*Output, error) {
	d, err := newDecision(node, in)
	if err != nil {
		return nil, err
	}
	next, err := d.roster.membersAfter(body)
	if err != nil {
		return nil, err
	}
	changesMembers, measurements := Digest(next) != Digest(d.members), addedMeasurements(body)
	if !changesMembers && len(measurements) == 0 {
		return &Output{Records: in.Records}, nil
	}
	err = d.resume(Recovery{})
	if err == nil && changesMembers {
		err = d.voteMembers(proposalID, body, read || d.vouchedFor(proposalID, next))
	}
	if err == nil && len(measurements) > 0 {
		err = d.voteFirmware(proposalID, measurements, read)
	}
	if err != nil {
		return nil, err
	}
	return d.finish()
}

// voteMembers signs the members that a proposal makes. known says that body is more than the service's word.
func (d *decision) voteMembers(proposalID string, body []byte, known bool) error {
	switch {
	case d.record.Consortium == nil:
		return refuse(ReasonNoRecord, "you have not saved this service's members on this machine")
	case d.out.Unproven != nil:
		return refuse(ReasonUnproven, "too few members have signed an earlier change of members")
	case !known:
		return refuse(ReasonUnread, "you have not read this proposal on this machine, and no other member has signed its change of members")
	}
	// The service could call a member inactive, so that its new key would be awaited.
	next, err := d.roster.awaiting(d.record.Consortium.Awaited()).membersAfter(body)
	if err != nil {
		return err
	}
	d.out.Change = changeOf(d.members, next)
	votes, err := d.canVote(proposalID)
	if votes {
		d.signMembers(next, proposalID, false)
		d.signChange(d.members, next, proposalID)
	}
	return err
}

// vouchedFor reports whether a present member has signed that a proposal makes these members.
func (d *decision) vouchedFor(proposalID string, next []succession.Member) bool {
	present, want := succession.Keys(d.members), succession.Keys(next)
	return slices.ContainsFunc(d.statementsOf(proposalID), func(s *succession.Signed) bool {
		agrees := slices.Equal(s.Members, want) && s.Identity.Fingerprint() == d.key
		if s.Kind == succession.KindChange {
			agrees = slices.Equal(s.Apply(present), want) && d.record.index(s.Identity.Fingerprint()) >= 0
		}
		return agrees && slices.Contains(present, s.SignerKey) && s.Verify() == nil
	})
}

// canVote reports whether the service would take the member's ballot. A signature cannot be withdrawn,
// so none is given after a vote against, or for a proposal that has ended.
func (d *decision) canVote(proposalID string) (bool, error) {
	if proposalID == "" || !slices.Contains(d.openProposals, proposalID) || !d.roster.isActive(trusted.Fingerprint(d.signer)) {
		return false, nil
	}
	member := identity.MemberIDOf(d.signer.Raw)
	voters, listed := d.voters[proposalID]
	if listed {
		return !slices.Contains(voters, member), nil
	}
	_, err := get(d.node, govwire.Path(govwire.BallotResource(proposalID, member)))
	if synod.HasStatus(err, statusNotFound) {
		return true, nil
	}
	return false, err
}

// TouchesMembers reports whether a proposal has an action that can change the members.
func TouchesMembers(body []byte) bool { return len(memberActions(body)) > 0 }

// NeedsSigning reports whether a vote for a proposal may sign more than its ballot. Others need no call of Vote.
func NeedsSigning(body []byte) bool { return TouchesMembers(body) || AddsMeasurements(body) }

// ActionsDigest is equal for two texts of a proposal that do the same to the members.
func ActionsDigest(body []byte) (string, error) {
	text, err := json.Marshal(append([]object{}, memberActions(body)...))
	return sha256hex.Sum(text), err
}

// The actions of the default constitution that change members.
const (
	setMember     = "set_member"
	removeMember  = "remove_member"
	setMemberData = "set_member_data"
)

// object is read as a constitution reads it. A struct would also match names in another case.
type object map[string]json.RawMessage

// field returns the zero value for a field that is missing or has another type.
func field[T any](o object, name string) T {
	var value, zero T
	err := json.Unmarshal(o[name], &value)
	if err != nil {
		return zero
	}
	return value
}

func memberActions(body []byte) []object {
	return actionsNamed(body, setMember, removeMember, setMemberData)
}

func actionsNamed(body []byte, names ...string) []object {
	var proposal object
	err := json.Unmarshal(body, &proposal)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(field[[]object](proposal, "actions"), func(action object) bool {
		return !slices.Contains(names, field[string](action, "name"))
	})
}

// membersAfter returns the members that a proposal makes.
func (r Roster) membersAfter(body []byte) ([]succession.Member, error) {
	next, err := r.after(memberActions(body))
	if err != nil {
		return nil, err
	}
	return next.Members()
}

// after returns the roster that actions make.
func (r Roster) after(actions []object) (Roster, error) {
	next := slices.Clone(r)
	for _, action := range actions {
		name, args := field[string](action, "name"), field[object](action, "args")
		id := field[synod.MemberID](args, "member_id")
		cert := next.Certificate(id)
		if name == setMember {
			var err error
			cert, err = identity.ParseCertPEM([]byte(field[string](args, "cert")))
			if err != nil {
				return nil, fmt.Errorf("the certificate in set_member: %w", err)
			}
		}
		if cert == nil {
			continue
		}
		// New keys for an active member are active at once, and so is a member whose data changes.
		status := tables.MemberAccepted
		if name == setMember {
			id = field[synod.MemberID](args, "replaces")
		}
		old := next.index(id)
		if old >= 0 {
			status = next[old].Status
		}
		next = slices.DeleteFunc(next, func(e rosterEntry) bool { return e.cert.Equal(cert) })
		if name != removeMember {
			changed := govwire.Member{Certificate: identity.CertPEM(cert.Raw), Data: args["member_data"], Status: status}
			next = append(next, rosterEntry{Member: changed, cert: cert})
		}
	}
	return next, nil
}
