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
	"synod/internal/member/records"
	"synod/internal/member/state"
	"synod/internal/trust/evidence"
	"synod/receipt"
)

var errNotVouched = errors.New("the recovering node is virtual, so the keeper waits for a host that the member trusts to sign the new key (synod keeper vouch)")

var errBackup = errors.New("a host offers a backup, which only members can approve")

// isBackup reports whether hosts have vouched for a candidate only as for a backup. That may lack the commits since the
// keeper's last poll, and yet pass the review.
func (k *Keeper) isBackup(n *node, state *monitor.State) bool {
	hosts := k.presentHosts(state)
	asOwn := delegation.WithoutBackups(n.messages, n.key)
	return delegation.VouchedAfterAny(n.messages, hosts, n.key) && !delegation.VouchedAfterAny(asOwn, hosts, n.key)
}

// check returns the approval of a candidate about which the review has no doubt.
func (k *Keeper) check(ctx context.Context, n *node, state *monitor.State) (approved, error) {
	if k.isBackup(n, state) {
		return approved{}, errBackup
	}
	anchor := &state.Baseline.Anchor
	seen, err := k.seen(state, n.key)
	if err != nil {
		return approved{}, err
	}
	err = n.readOffer(ctx, anchor.ServiceKey, seen)
	if err != nil {
		return approved{}, err
	}
	_, err = records.Ask(ctx, n.client, func(node *evidence.Gatherer) (any, error) { return nil, signing.ReadJoinPolicy(node, n.offer) })
	if err != nil {
		return approved{}, err
	}
	lost, err := k.lastPoll(state)
	if err != nil {
		return approved{}, err
	}
	err = k.addLaterBans(state, &lost.Baseline)
	if err != nil {
		return approved{}, err
	}
	facts := k.facts(state, lost)
	facts.Hosts = k.presentHosts(state)
	for _, a := range seen {
		facts.Floors = append(facts.Floors, recovery.Floor{Anchor: a})
	}
	verdict, err := records.Judge(ctx, n.client, n.offer, facts)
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
		Known:   recovery.Known{Key: anchor.ServiceKey, Lineage: []string{anchor.ServiceKey}, Hardware: k.isOnHardware(state)},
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
	if len(v.Doubts) == 0 {
		return v.Readmits.Text
	}
	first := v.Doubts[0]
	if len(v.Changed) > 0 && (first.Kind == recovery.Tables || first.Kind == recovery.JoinPolicy) {
		return "these tables have changed since the keeper last verified the service: " + strings.Join(v.ChangedNames(), ", ")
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
	if !k.isOnHardware(state) {
		return nil
	}
	lost, err := k.lastPoll(state)
	if err != nil {
		return err
	}
	facts := k.facts(state, &recovery.Seen{Baseline: recovery.Baseline{Allowed: lost.Baseline.Allowed, Bans: lost.Baseline.Bans}})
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
