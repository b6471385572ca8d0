package recovery

import (
	"cmp"
	"errors"
	"slices"

	"synod/internal/consortium/delegation"
	"synod/internal/crypto/attest"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// review is the state of one call. This file and machine.go judge the nodes, and history.go their ledgers.
type review struct {
	Verdict
	known   Known
	options evidence.Options
	// steps has the recoveries since the known key, newest first. The newest alone is not enough: after an
	// earlier one, new transactions take the numbers of lost ones, and tables can be changed back.
	steps    []founded
	baseline Baseline
	// votes has those of the member whose results it has not seen.
	votes []Vote
}

// Review judges each recovery between the key that a member knows and that of an offer. options has the member's policy.
func Review(offer *Offer, known Known, options evidence.Options) *Verdict {
	r := &review{Verdict: Verdict{offer: offer, lineage: known.Lineage}, known: known, options: options, steps: offer.since(known.Key), baseline: known.baseline()}
	if len(r.steps) == 0 {
		return &Verdict{Refusal: r.otherService()}
	}
	r.Recovery = new(*r.steps[0].Checked)
	r.compareHistory()
	r.compareRemovals()
	r.Refusal = r.checkNodes()
	if r.Refusal == nil {
		r.Recovery.Hardware = r.steps[0].row.Evidence.OnHardware()
		r.Proof = r.proof()
		r.checkReadmission()
		r.approved = r.nextBaseline()
	}
	r.identify()
	if r.Refusal == nil && r.Lost == 0 && r.isAllVirtual() {
		r.makeNotices()
	}
	return &r.Verdict
}

// Unreviewed returns the verdict for a single step at a node without a founding statement. It has no Proof, so it gives no Approval.
func Unreviewed(offer *Offer) *Verdict {
	v := &Verdict{Recovery: &founding.Checked{Statement: founding.Statement{ServiceKey: offer.Key}}}
	v.Doubts = []Finding{*finding(NoStatement, "the node shows no founding statement of a recovery, as a node of CCF, so nothing shows whether its ledger was cut or changed")}
	v.identify()
	return v
}

// nextBaseline returns the value of Approval.Baseline. doubtJoinPolicy has named what it adds to Allowed.
func (r *review) nextBaseline() *Baseline {
	if !r.Recovery.Hardware && len(r.baseline.Removals()) == 0 {
		return nil
	}
	next := r.baseline
	next.Keys = slices.Clone(next.Keys)
	for _, step := range slices.Backward(r.steps) {
		next.Keys = appendNew(next.Keys, step.Previous.ServiceKey)
	}
	if !r.Recovery.Hardware {
		return &next
	}
	if r.Lost > 0 {
		next.Rewind()
	}
	if r.offer.JoinPolicy == nil {
		next.Accept(r.Recovery.Tables, next.Allowed)
		return &next
	}
	next.See(r.offer.JoinPolicy, r.Recovery.Tables.JoinPolicy)
	next.Accept(r.Recovery.Tables, r.offer.JoinPolicy)
	return &next
}

// doubt adds one, unless the member has accepted it before. A loss and a copy need their answers in each step.
func (r *review) doubt(d *Finding) {
	if !slices.ContainsFunc(r.Doubts, d.isSame) && !slices.Contains(r.known.Accepted, d.id()) {
		r.Doubts = append(r.Doubts, *d)
		r.Lost = max(r.Lost, d.Lost)
	}
}

func (r *review) notice(n *Finding) {
	if !slices.ContainsFunc(r.Notices, n.isSame) {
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
	hardware := r.known.Hardware || r.baseline.IsKnown()
	var ban *Finding
	for i, step := range slices.Backward(r.offer.recoveries) {
		seen := r.seenBefore(step)
		hardware = hardware || (seen.Anchor != nil && seen.Anchor.Hardware)
		if i >= len(r.steps) {
			continue
		}
		hardware = hardware || step.row.Evidence.OnHardware()
		claims, refusal := r.checkEvidence(step, hardware)
		if refusal != nil {
			return refusal
		}
		if seen.JoinPolicyOutdated || r.known.seenOf(r.known.baselineKey()).JoinPolicyOutdated {
			r.doubt(finding(Machine, "you could not read the lost service's last join policy, so nothing shows whether it admits the recovering node"))
		}
		ban = cmp.Or(ban, r.checkMachine(step, claims))
		r.checkStart(step)
	}
	return ban
}

// checkEvidence compares a node with the member's policy.
func (r *review) checkEvidence(step founded, hardware bool) (attest.Claims, *Finding) {
	if !r.options.Policy.NamesCode() {
		if hardware {
			return attest.Claims{}, finding(NeedsPolicy, "the service has run on hardware, so the recovering node must prove its code")
		}
		return attest.Claims{}, nil
	}
	// A policy may follow the firmware that a majority has signed. Only the baseline says whether that is still allowed.
	options := r.options
	options.Policy = options.Policy.WithStatements(r.offer.Messages).WithAllSigned()
	claims, err := step.verify(options)
	if err == nil && hardware && !step.row.Evidence.OnHardware() {
		err = errors.New("its node is virtual, but the service has run on hardware")
	}
	if err != nil {
		return claims, finding(Evidence, "the recovery that made the key %.64q: %v", step.ServiceKey, err)
	}
	return claims, nil
}

func (f founded) verify(options evidence.Options) (attest.Claims, error) {
	checked, err := evidence.Founding(f.row, founding.Expected{Service: f.ServiceKey, Previous: []string{f.Previous.ServiceKey}}, options)
	if err != nil {
		return attest.Claims{}, err
	}
	return checked.Claims, nil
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
