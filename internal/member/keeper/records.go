package keeper

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"

	"synod/client"
	"synod/internal/base/words"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/trusted"
	"synod/internal/member/monitor"
	"synod/internal/member/records"
	"synod/internal/member/state"
	"synod/internal/store/founding"
)

// stateDirs returns that of the member's own commands if it has a record, and last the keeper's. Each record
// then binds both. The keeper always has one of its own, so that its directory can move to another machine.
func (k *Keeper) stateDirs() []state.Dir {
	own := []state.Dir{k.options.ownState()}
	if k.options.MemberState == "" {
		return own
	}
	_, err := os.Lstat(k.options.MemberState.RecordsFile(k.memberKey()))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) { // a service's user may have no home
		return own
	}
	return append([]state.Dir{k.options.MemberState}, own...)
}

func (k *Keeper) memberKey() string { return trusted.Fingerprint(k.settings.member) }

// seen returns what the keeper and its member have seen or signed besides the anchor.
func (k *Keeper) seen(state *monitor.State, candidate string) ([]*founding.Anchor, error) {
	anchored, followed := state.Baseline.Anchor.ServiceKey, monitor.Fingerprint(state.Verified)
	seen := []*founding.Anchor{
		{ServiceKey: followed, Committed: state.Verified.Root.TxID},
		{ServiceKey: k.trust.Service[0].Value, Committed: k.trust.Consortium.Floor.TxID},
	}
	for _, dir := range k.stateDirs() {
		all, err := dir.Records(k.memberKey())
		if err != nil {
			return nil, errors.Join(errRecords, err)
		}
		if slices.ContainsFunc(all.Candidates, func(c signing.Candidate) bool { return c.Key == candidate && c.Copy }) {
			return nil, refuse(delegation.RemedyApprove, "the member has marked the recovery %s as a copy", words.ShortID(candidate))
		}
		isOfService := func(k signing.Key) bool {
			return k.Fingerprint == followed || slices.Contains(state.Verified.Previous, k.Fingerprint)
		}
		for _, r := range all.Services {
			if slices.ContainsFunc(r.Keys, isOfService) {
				seen = append(seen, &founding.Anchor{ServiceKey: r.Keys[len(r.Keys)-1].Fingerprint, Committed: r.Root.TxID})
			}
		}
		// The member may have followed recoveries that the host has hidden from its keeper.
		known := recovery.Known{Seen: map[string]*recovery.Seen{}}
		err = known.RecallFrom(anchored, dir.Seen)
		if err != nil {
			return nil, errors.Join(errRecords, err)
		}
		own := known.Seen[anchored]
		if own.Anchor != nil {
			seen = append(seen, own.Anchor, &founding.Anchor{ServiceKey: anchored, Committed: own.Committed})
		}
		delete(known.Seen, anchored)
		for _, later := range slices.Sorted(maps.Keys(known.Seen)) {
			seen = append(seen, &founding.Anchor{ServiceKey: later, Committed: known.Seen[later].Committed})
		}
	}
	isReplaced := func(a *founding.Anchor) bool {
		return a.ServiceKey != anchored && slices.Contains(state.Verified.Previous, a.ServiceKey)
	}
	return slices.DeleteFunc(seen, isReplaced), nil
}

// lastSigned returns the newest succession in the keeper's record. A record that cannot be read blocks the keeper elsewhere.
func (k *Keeper) lastSigned() delegation.Succession {
	if k.signed != nil {
		return *k.signed
	}
	all, err := k.options.ownState().Records(k.memberKey())
	if err != nil {
		return delegation.Succession{}
	}
	k.signed = &delegation.Succession{}
	r := all.Of(k.trust.Service[0].Value)
	if r != nil && len(r.Successions) > 0 {
		k.signed = &delegation.Succession{ServiceKey: r.Floor().ServiceKey, Root: r.Successions[0].Root.TxID}
	}
	return *k.signed
}

var errRecords = &refusal{"the keeper cannot read its own saved state or the member's", delegation.RemedyDisk}

// sign records the succession of an open service everywhere, and then signs it. It can be repeated.
func (k *Keeper) sign(ctx context.Context, cl *client.Client, state *monitor.State) error {
	want := signing.Recovery{Previous: state.Baseline.Anchor.ServiceKey, ByKeeper: true, Roots: k.options.Roots}
	k.signed = nil
	all := k.stateDirs()
	for i, dir := range all {
		member := records.Member{State: dir, Client: cl, ID: k.signer.ID(), Policy: k.policy(state)}
		if i == len(all)-1 {
			member.Signer = client.NewMember(cl, k.signer)
		}
		_, err := member.Succeed(ctx, want)
		if err != nil {
			return refusalToSign(err)
		}
	}
	return nil
}

// refusalToSign leaves errors as they are if they may pass by themselves.
func refusalToSign(err error) error {
	switch signing.ReasonOf(err) {
	case "", signing.ReasonAgain, signing.ReasonNotOpen, signing.ReasonNoProof:
		return err
	case signing.ReasonCopy: // that text has an address
		return refuse(delegation.RemedyApprove, "the keeper does not sign the recovery of a copy of the service")
	default:
		return refuse(delegation.RemedyApprove, "the keeper does not sign the recovery: %v", err)
	}
}
