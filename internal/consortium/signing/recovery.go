package signing

import (
	"errors"
	"slices"
	"time"

	"synod"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// Recovery is what a member says about a recovery. Nothing in it may come from the service or its host.
type Recovery struct {
	// Previous is the fingerprint of the lost service's key. It may be empty if the member has a trust file,
	// has noted a Candidate, or has a record from which other members have signed the way to the present key.
	Previous string
	State
	// Read is the newest root that the member has verified, and ReadKey has signed it. A member who has read the service
	// long after its last signature knows more than its record. Read may be nil.
	Read    *receipt.SignedRoot
	ReadKey string
	// AcceptLoss is the number of transactions that the history may lack; see Error.Lost.
	AcceptLoss uint64
	// AcceptChanges is the verdict that the member has read; see Error.Changes.
	AcceptChanges string
	// Accepted is for a caller whose State does not have recovery.Known.Accepted.
	Accepted []string
	// ReplaceOriginal makes a copy the successor.
	ReplaceOriginal bool
	// With has the members for whom the same command acts. They get one verdict, because they have one consent.
	With []synod.MemberID
	// ByKeeper says that the member's keeper acts. It has its record, and needs no report of its own.
	ByKeeper bool
	// Roots are trusted for simulated hardware, in tests.
	Roots snp.Roots

	// The rest is for Review. Copy says that the original service goes on, and Named that the member has named
	// the new key. Hosts may vouch for it in place of the operators in the record.
	Copy, Named bool
	Hosts       []string
}

// ReadOffer reads what the service with a certificate shows for a review. It need not be open.
func ReadOffer(node *evidence.Gatherer, certificate string) (*recovery.Offer, error) {
	m, err := newMoment(node, certificate)
	if err != nil {
		return nil, err
	}
	err = m.readMessages()
	if err != nil {
		return nil, err
	}
	return m.readOfferFor(Recovery{})
}

func (m *moment) readFoundings() (*founding.Answer, error) {
	answer := &founding.Answer{}
	err := getJSON(m.node, "/node/founding?earlier=true", answer)
	if err != nil && !synod.HasStatus(err, statusNotFound) { // CCF has no such route
		return nil, err
	}
	return answer, nil
}

func (m *moment) readOffer() (*recovery.Offer, error) {
	answer, err := m.readFoundings()
	if err != nil {
		return nil, err
	}
	return recovery.NewOffer(m.key, answer, m.messages), nil
}

// readOfferFor adds what concerns only a person: its keeper's report, the join policy, and the results of its votes.
func (m *moment) readOfferFor(want Recovery) (*recovery.Offer, error) {
	offer, err := m.readOffer()
	if err != nil || offer.Ledger() == nil || want.ByKeeper {
		return offer, err
	}
	offer.Keepers, err = m.readKeepers()
	if err != nil {
		return nil, err
	}
	err = ReadJoinPolicy(m.node, offer)
	if err != nil {
		return nil, err
	}
	var proposals govwire.List[govwire.Proposal]
	err = getJSON(m.node, govwire.PathProposals, &proposals)
	if errors.Is(err, ErrNeed) {
		return nil, err
	}
	if err == nil { // without the list, the review goes by the digests
		offer.Proposals = map[string]tables.ProposalState{}
		for _, p := range proposals.Value {
			offer.Proposals[p.ID] = p.State
		}
	}
	return offer, nil
}

// ReadJoinPolicy sets Offer.JoinPolicy. Its only error is ErrNeed: the review refuses if it needs a policy that is missing.
func ReadJoinPolicy(node *evidence.Gatherer, offer *recovery.Offer) error {
	if !offer.IsOnHardware() || offer.IsOpen {
		return nil
	}
	policy := &attest.Policy{}
	err := getJSON(node, govwire.PathJoinPolicy, policy)
	if errors.Is(err, ErrNeed) {
		return err
	}
	if err == nil {
		offer.JoinPolicy = policy
	}
	return nil
}

// readKeepers takes a keeper as silent if the node does not show its report.
func (m *moment) readKeepers() ([]delegation.Keeper, error) {
	members, err := get(m.node, govwire.PathMembers)
	if err != nil {
		return nil, err
	}
	reports, err := get(m.node, govwire.PathKeepers)
	if errors.Is(err, ErrNeed) {
		return nil, err
	}
	summary, err := delegation.Summarize(delegation.Input{Service: m.key, Members: members, Keepers: reports, Info: []byte("{}"), Now: time.Now()})
	if err != nil {
		return nil, err
	}
	return summary.Keepers, nil
}

// judge has a recovery reviewed for the member, and applies its consent.
func (d *decision) judge(offer *recovery.Offer, known recovery.Known, records []*Record, want Recovery) (*Reviewed, error) {
	known.Named = known.Named || d.all.candidate(d.key).Previous != ""
	known.Signed = d.provesKey(d.newestMembers(records), d.key)
	known.Accepted = want.Accepted
	if !want.ByKeeper {
		known.Members = append(slices.Clone(want.With), identity.MemberIDOf(d.signer.Raw))
	}
	options := evidence.Options{Policy: d.in.Policy, Roots: want.Roots}
	verdict, err := Judge(d.node, offer, Facts{Known: known, State: want.State, Records: records, File: d.in.Policy, Options: options})
	if err != nil {
		return nil, err
	}
	consent := recovery.Consent{Loss: want.AcceptLoss, Verdict: want.AcceptChanges, ReplaceOriginal: want.ReplaceOriginal, Copy: want.Copy}
	if want.ByKeeper { // its own review has found no doubt, and its member's state may be older
		consent.Verdict = verdict.ID
	}
	r := &Reviewed{Verdict: verdict, Previous: known.Key, Copy: want.Copy}
	r.Approval, err = verdict.Accept(consent)
	if err == nil || errors.Is(err, recovery.ErrUnvouched) {
		return r, nil
	}
	refusal := RefusalOf(err)
	if refusal.Reason == ReasonReadmits {
		refusal.Repeat = verdict.Repeat
	}
	return nil, refusal
}

// newestMembers chooses among the trust file and the records. A majority of older members may have left since.
func (d *decision) newestMembers(records []*Record) *succession.Consortium {
	members := d.file
	for _, r := range records {
		members = newer(r.Consortium, members)
	}
	return members
}

// newestKnown returns the index of the key in a path after which the review begins, or -1. Older members must not
// choose it, because no recovery before it is checked.
func (d *decision) newestKnown(path, named, lineage []string) int {
	members := d.newestMembers(d.recordsOf(d.all, lineage...))
	return slices.IndexFunc(path, func(key string) bool {
		isOwn := slices.Contains(named, key) || d.all.Of(key) != nil ||
			slices.ContainsFunc(d.all.Candidates, func(c Candidate) bool { return c.Previous == key })
		return slices.Contains(lineage, key) && (isOwn || d.provesKey(members, key))
	})
}

// RefusalOf gives an error of recovery.Verdict.Accept its Reason.
func RefusalOf(err error) *Error {
	refusal := &Error{Reason: ReasonRecovery, Message: err.Error()}
	found, ok := errors.AsType[*recovery.Finding](err)
	switch {
	case ok && found.Kind == recovery.NeedsPolicy:
		refusal.Reason = ReasonNeedsPolicy
	case ok && found.Kind == recovery.Banned:
		refusal.Reason, refusal.Bans = ReasonBanned, found.Bans
	case ok && found.Kind == recovery.Readmits:
		refusal.Reason, refusal.Bans = ReasonReadmits, found.Bans
	}
	doubts, ok := errors.AsType[*recovery.DoubtError](err)
	if !ok {
		return refusal
	}
	refusal.Lost, refusal.Changes = doubts.Needs.Loss, doubts.Needs.Verdict
	for _, d := range doubts.Doubts {
		refusal.Bans = append(refusal.Bans, d.Bans...)
	}
	refusal.SilentKeeper = slices.ContainsFunc(doubts.Doubts, func(d recovery.Finding) bool { return d.Kind == recovery.SilentKeeper })
	refusal.Machine = slices.ContainsFunc(doubts.Doubts, func(d recovery.Finding) bool { return d.Kind == recovery.Machine || d.Kind == recovery.UndecidedBan })
	switch {
	case doubts.Needs.ReplaceOriginal:
		refusal.Reason = ReasonCopy
	case refusal.Lost > 0:
		refusal.Reason = ReasonLoss
	default:
		refusal.Reason = ReasonChanged
	}
	return refusal
}
