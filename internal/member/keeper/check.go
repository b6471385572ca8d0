package keeper

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"synod/client"
	"synod/internal/base/words"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/member/monitor"
	"synod/internal/member/state"
	"synod/internal/trust/evidence"
	"synod/receipt"
)

var errNotVouched = errors.New("the recovering node is virtual, so the keeper waits for a host that the member trusts to sign the new key (synod keeper vouch)")

// check returns the approval of a candidate about which the review has no doubt.
func (k *Keeper) check(ctx context.Context, n *node, state *monitor.State) (approved, error) {
	anchor := &state.Baseline.Anchor
	seen, err := k.seen(state, n.key)
	if err != nil {
		return approved{}, err
	}
	err = n.readOffer(ctx, anchor.ServiceKey, seen)
	if err != nil {
		return approved{}, err
	}
	lost, err := k.bans(state)
	if err != nil {
		return approved{}, err
	}
	facts := k.facts(state, lost)
	facts.Hosts = k.presentHosts(state)
	for _, a := range seen {
		facts.Floors = append(facts.Floors, recovery.Floor{Anchor: a})
	}
	verdict, err := signing.Judge(nil, n.offer, facts)
	if err != nil {
		return approved{}, err
	}
	approval, err := verdict.Accept(recovery.Consent{})
	switch {
	case errors.Is(err, recovery.ErrUnvouched):
		return approved{}, errNotVouched
	case err != nil:
		return approved{}, refuse(delegation.RemedyApprove, "the keeper has found a problem, so it refuses the recovery %s: %s", words.ShortID(n.key), firstReason(verdict))
	}
	return approved{n, approval, n.offer.Ledger().Last, len(verdict.Changed) > 0}, nil
}

// facts returns what the keeper knows of the service of its last poll.
func (k *Keeper) facts(state *monitor.State, lost *recovery.Seen) signing.Facts {
	anchor := &state.Baseline.Anchor
	facts := signing.Facts{
		Known:   recovery.Known{Key: anchor.ServiceKey, Hardware: k.settings.Hardware || anchor.Hardware},
		Options: evidence.Options{Policy: k.policy(state), Roots: k.options.Roots},
	}
	facts.State.Seen = func(key string) (*recovery.Seen, error) {
		if key != anchor.ServiceKey {
			return &recovery.Seen{}, nil
		}
		return lost, nil
	}
	return facts
}

// bans returns the last poll, with the bans that the member has voted for or has seen since. These bind its keeper too.
func (k *Keeper) bans(state *monitor.State) (*recovery.Seen, error) {
	anchor := &state.Baseline.Anchor
	lost := &recovery.Seen{Anchor: anchor, JoinPolicy: state.Baseline.JoinPolicy}
	votes, err := state.Baseline.Votes.Supported(k.options.Dir)
	if err != nil {
		return nil, errors.Join(errRecords, err)
	}
	for _, dir := range k.stateDirs() {
		own, err := dir.Seen(anchor.ServiceKey)
		if err != nil {
			return nil, errors.Join(errRecords, err)
		}
		// A proposal that the last poll lacks may be decided, but the host may also have delayed it until after that poll.
		votes = append(votes, own.Votes...)
		if own.JoinPolicy != nil && own.Committed.SeqNo > anchor.Committed.SeqNo {
			lost.FormerPolicies = append(lost.FormerPolicies, lost.JoinPolicy)
			lost.JoinPolicy = own.JoinPolicy
		}
	}
	for _, vote := range votes {
		vote.Actions = nil // any other open vote would call a person after each outage
		lost.Votes = append(lost.Votes, vote)
	}
	return lost, nil
}

// checkVotes keeps a host from getting the members' signatures for rules that it has written itself.
func (k *Keeper) checkVotes(ctx context.Context, c approved, state *monitor.State) error {
	err := k.monitor.CheckVotes(ctx, c.client, state, c.offer.Path())
	if errors.Is(err, monitor.ErrNoConsent) {
		return refuse(delegation.RemedyApprove, "the keeper does not sign the recovery, because %v", err)
	}
	return err
}

// firstReason is short enough for a report. The member's own command lists all doubts.
func firstReason(v *recovery.Verdict) string {
	if v.Refusal != nil {
		return v.Refusal.Text
	}
	first := v.Doubts[0]
	if first.Kind == recovery.Tables || first.Kind == recovery.JoinPolicy {
		return "these tables have changed since the keeper last verified the service: " + strings.Join(v.Changed, ", ")
	}
	return first.Text
}

// checkFollowed demands allowed code of the recoveries that a majority has signed since the last poll. The monitor
// compares their history and their tables.
//
// From then on, the keeper believes the new service about votes and the join policy. Without this check, the
// other members could choose the code that gets its share in the next recovery. On virtual nodes, only the
// host's statement protects the share.
func (k *Keeper) checkFollowed(state *monitor.State, offer *recovery.Offer) error {
	anchor := &state.Baseline.Anchor
	if !k.settings.Hardware && !anchor.Hardware {
		return nil
	}
	facts := k.facts(state, &recovery.Seen{JoinPolicy: state.Baseline.JoinPolicy})
	facts.Stored = true // the keeper may have been off for longer than Intel's collateral lasts
	verdict, err := signing.Judge(nil, offer, facts)
	if err != nil {
		return err
	}
	found := cmp.Or(verdict.Refusal, verdict.Find(recovery.Machine, recovery.VirtualNodes, recovery.Snapshot))
	if found != nil {
		return found
	}
	return nil
}

// policy returns the trust file with the code that may recover the service. That is the member's own
// list until the join policy changes, and from then on the join policy, to which the member or a majority has agreed.
func (k *Keeper) policy(state *monitor.State) *evidence.Policy {
	policy := *k.code
	changed := state.Baseline.Anchor.Tables.JoinPolicy != k.settings.JoinPolicy
	if (changed || !policy.NamesCode()) && state.Baseline.JoinPolicy != nil {
		policy = *k.code.Admitted(state.Baseline.JoinPolicy)
	}
	policy.Service, policy.Consortium = k.trust.Service, k.trust.Consortium
	return &policy
}

// checkHistory demands the proof that a service extends a root. Only an open service can give it.
func checkHistory(ctx context.Context, cl *client.Client, known *receipt.SignedRoot) error {
	newest, err := state.NewestRoot(ctx, cl)
	if err != nil {
		return err
	}
	err = newest.Verify(receipt.Options{ServiceCert: cl.ServiceCertificate()})
	if err != nil {
		return err
	}
	fork, err := state.CheckConsistency(ctx, cl, known, newest)
	if fork != nil || newest.TxID.SeqNo < known.TxID.SeqNo {
		return refuse(delegation.RemedyApprove, "the history of the recovered service does not extend the history that the keeper has verified, up to %s", known.TxID)
	}
	return err
}
