package recovery

import (
	"cmp"
	"errors"
	"slices"

	"synod/internal/consortium/delegation"
	"synod/internal/consortium/majority"
	"synod/internal/crypto/attest"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// review is the state of one call. This file and machine.go judge the nodes, and history.go their ledgers.
type review struct {
	Verdict
	offer   *Offer
	known   Known
	options evidence.Options
	// steps has the recoveries since the known key, newest first. The newest alone is not enough: after an
	// earlier one, new transactions take the numbers of lost ones, and tables can be changed back.
	steps []founded
	// dropped has the keys that the member knows, and the history lacks.
	dropped []string
	// votes has those of the member whose results it has not seen.
	votes []Vote
	// ballots is nil in the first of two reviews, and if the ballots could not be verified.
	ballots *majority.Answer
	// ballotsSinceVotes begins at an older anchor; see askAboutCarriedVotes. It only settles votes, and may be nil.
	ballotsSinceVotes *majority.Answer
}

// Review judges each recovery between the key that a member knows and that of an offer. options has the member's policy.
func Review(offer *Offer, known Known, options evidence.Options) *Verdict {
	empty := review{offer: offer, known: known, options: options, steps: offer.since(known.Key)}
	if len(empty.steps) == 0 {
		return &Verdict{Refusal: empty.otherService()}
	}
	first := empty
	first.run()
	// The node has to read its ledger for the ballots, so the review asks for them only if they could end a doubt.
	ballots := first.askForBallots()
	if ballots == nil {
		return &first.Verdict
	}
	second := empty
	second.ballots = ballots
	second.ballotsSinceVotes = first.askAboutCarriedVotes()
	second.explained = first.explainable()
	second.Rows = ballots.Rows
	second.run()
	second.tellDecisions()
	return &second.Verdict
}

func (r *review) run() {
	r.Recovery = new(*r.steps[0].Checked)
	r.compareHistory()
	r.Refusal = r.checkNodes()
	if r.Refusal == nil {
		r.Recovery.Hardware = r.steps[0].row.Evidence.OnHardware()
		r.Proof = r.proof()
	}
	r.identify()
	if r.Refusal == nil && r.Lost == 0 && r.isAllVirtual() {
		r.makeNotices()
	}
}

// doubt adds one, unless the member has accepted it before. A loss and a copy need their answers in each step.
func (r *review) doubt(d *Finding) {
	if !slices.Contains(r.Doubts, *d) && !slices.Contains(r.known.Accepted, d.id()) {
		r.Doubts = append(r.Doubts, *d)
		r.Lost = max(r.Lost, d.Lost)
	}
}

func (r *review) notice(n *Finding) {
	if !slices.Contains(r.Notices, *n) {
		r.Notices = append(r.Notices, *n)
	}
}

func (r *review) otherService() *Finding {
	const noPath = "no recovery leads from the key %s to the service %s: "
	ledger := r.offer.Ledger()
	if ledger == nil {
		return finding(OtherService, noPath+"the node shows no founding statement of its recovery", r.known.Key, r.offer.Key)
	}
	return finding(OtherService, noPath+"the ledger is signed with the key %.64q, which is not that of your copy of the previous identity",
		r.known.Key, r.offer.Key, ledger.ServiceKey)
}

// seenBefore returns what the member has seen of the key that a recovery has replaced.
func (r *review) seenBefore(step founded) *Seen {
	return r.known.seenOf(step.Previous.ServiceKey)
}

// checkNodes returns the refusal of a recovering node, or adds the doubts about them.
func (r *review) checkNodes() *Finding {
	hardware := r.known.Hardware
	var admitted *attest.Policy
	var wasHardware, outdated bool
	var ban *Finding
	for i, step := range slices.Backward(r.offer.recoveries) {
		seen := r.seenBefore(step)
		wasHardware = wasHardware || (seen.Anchor != nil && seen.Anchor.Hardware)
		hardware = hardware || wasHardware
		// Among virtual nodes, a join policy protects nothing. Commands that only read save it without an anchor.
		binds := wasHardware || (seen.Anchor == nil && step.isBoundBy(seen.JoinPolicy))
		// The earlier service may have gone on after the member's approval, and have banned more.
		inherited := admitted != nil && seen.isOnlyApproved()
		if binds && !inherited {
			admitted = cmp.Or(seen.JoinPolicy, admitted)
			outdated = seen.JoinPolicyOutdated || (outdated && seen.JoinPolicy == nil)
			r.MachineUnchecked = admitted == nil
		}
		if i >= len(r.steps) {
			continue
		}
		hardware = hardware || step.row.Evidence.OnHardware()
		refusal := r.checkEvidence(step, hardware, admitted)
		if refusal != nil {
			return refusal
		}
		if outdated {
			r.doubt(finding(Machine, "you could not read the lost service's last join policy, so nothing shows whether it admits the recovering node"))
		}
		ban = cmp.Or(ban, r.checkMachine(i, admitted))
		r.checkStart(step)
	}
	return ban
}

func (r *review) checkEvidence(step founded, hardware bool, admitted *attest.Policy) *Finding {
	if !r.options.Policy.NamesCode() {
		if hardware {
			return finding(NeedsPolicy, "the service has run on hardware, so the recovering node must prove its code")
		}
		return nil
	}
	// Signed firmware counts only if the member has seen it admitted, because the recovering node could hide a removal.
	options := r.options
	options.Policy = options.Policy.WithStatements(r.offer.Messages).Followed(admitted)
	err := step.verify(options)
	if err == nil && hardware && !step.row.Evidence.OnHardware() {
		err = errors.New("its node is virtual, but the service has run on hardware")
	}
	if err != nil {
		return finding(Evidence, "the recovery that made the key %.64q: %v", step.ServiceKey, err)
	}
	return nil
}

func (f founded) verify(options evidence.Options) error {
	_, err := evidence.Founding(f.row, founding.Expected{Service: f.ServiceKey, Previous: []string{f.Previous.ServiceKey}}, options)
	return err
}

// checkStart doubts a node whose secrets or first state the host could control, although its code is allowed.
func (r *review) checkStart(step founded) {
	if step.row.Evidence.OnHardware() && !step.Ceiling && r.options.Policy.Virtual == nil {
		r.doubt(finding(VirtualNodes, "the node has attestation.allow_virtual_nodes, but the policy allows no virtual nodes"))
	}
	// A user who may choose claims can get a receipt for a snapshot with other members.
	if step.Previous.Snapshot != "" && !step.Previous.SnapshotRecorded {
		r.doubt(finding(Snapshot, "the node has loaded a snapshot that the ledger does not record"))
	}
}

// proof returns "" if nothing proves the new key. Anybody who has a copy of the ledger can start a virtual node
// that passes all other checks, and would get the share.
func (r *review) proof() Proof {
	// A host has one key for all its services, and a virtual node can invent the recoveries before it.
	unvouched := slices.ContainsFunc(r.steps, func(step founded) bool {
		return !step.row.Evidence.OnHardware() && !delegation.Vouched(r.offer.Messages, r.known.Hosts, step.Previous.ServiceKey, step.ServiceKey)
	})
	switch {
	case r.Recovery.Hardware && !unvouched:
		return ProofEvidence
	case r.known.Named || r.known.Signed:
		return ProofNamed
	case !unvouched:
		return ProofHost
	case slices.ContainsFunc(r.offer.Messages, r.isOwnSuccession):
		return ProofOwn
	}
	return ""
}

// isOwnSuccession does not count a keeper's signature, since the node could hide that the keeper was revoked.
func (r *review) isOwnSuccession(message []byte) bool {
	s, err := succession.Parse(message)
	if err != nil || s.Delegation != nil || s.Kind != succession.KindSuccession {
		return false
	}
	return s.OldKey == r.known.Key && s.Identity.Fingerprint() == r.offer.Key && slices.Contains(r.known.Own, s.SignerKey) && s.Verify() == nil
}
