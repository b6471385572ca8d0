package keeper

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/identity"
	"synod/internal/member/monitor"
)

// noteBans saves those for which the member has voted. It refuses now if they would stop the keeper in the next recovery.
func (k *Keeper) noteBans(ctx context.Context, cl *client.Client, state *monitor.State) error {
	anchor, own := &state.Baseline.Anchor, k.options.ownState()
	if !k.isOnHardware(state) {
		return nil
	}
	if k.votesSeenAt != state.Baseline.Votes.Digest { // that file has the whole application
		supported, err := state.Baseline.Votes.Supported(k.options.Dir)
		for _, p := range supported {
			err = errors.Join(err, own.SaveBans(ctx, cl, p.ID, p.Text))
		}
		if err != nil {
			return errors.Join(errRecords, err)
		}
		k.votesSeenAt, k.open = state.Baseline.Votes.Digest, voteDigests(supported)
	}
	seen, err := own.Seen(anchor.ServiceKey)
	if err != nil {
		return errors.Join(errRecords, err)
	}
	if len(seen.Votes) > 0 { // only an import brings them
		k.settleVotes(ctx, cl)
	}
	bans := seen.Baseline.Contradicted(anchor.Open)
	if len(bans) > 0 {
		return refuse(delegation.RemedyAccept, "the join policy admits what the keeper knows as banned. If members want that, add --lift %s", recovery.Names(bans)[0])
	}
	return nil
}

// settleVotes drops the imported votes whose results are committed, as the member's own commands do. Their bans stay.
func (k *Keeper) settleVotes(ctx context.Context, cl *client.Client) {
	ctx, cancel := context.WithTimeout(ctx, k.settings.Timeout)
	defer cancel()
	_ = k.options.ownState().Follow(ctx, cl, nil) //nolint:errcheck // after a failure, the votes just stay
}

// checkRemovals refuses now if somebody is back who would stop the keeper in the next recovery.
func (k *Keeper) checkRemovals(ctx context.Context, cl *client.Client, state *monitor.State) error {
	anchor := &state.Baseline.Anchor
	err := k.options.ownState().SeeAccess(ctx, cl, anchor)
	if err != nil {
		return errors.Join(errRecords, err)
	}
	b, err := k.baseline(anchor.ServiceKey)
	returned := b.Returned()
	if len(returned) == 0 {
		return err
	}
	return refuse(delegation.RemedyAccept, "a removed member, user, role or permit is back. If members want that, add --lift %s",
		strings.Join(recovery.Names(returned[0].Removals), " --lift "))
}

// baseline returns the keeper's own, with the bans and removals of its member.
func (k *Keeper) baseline(key string) (recovery.Baseline, error) {
	b, err := k.options.ownState().Baseline(key)
	for _, dir := range k.stateDirs() {
		other, failure := dir.Baseline(key)
		err = errors.Join(err, failure)
		b.AddBans(other)
	}
	if err != nil {
		return b, errors.Join(errRecords, err)
	}
	return b, nil
}

func (k *Keeper) isOnHardware(state *monitor.State) bool {
	return k.settings.Hardware || state.Baseline.Anchor.Hardware
}

// lastPoll returns what the keeper knows of the lost service. The member's bans and undecided votes bind its keeper too.
func (k *Keeper) lastPoll(state *monitor.State) (*recovery.Seen, error) {
	anchor := &state.Baseline.Anchor
	lost := &recovery.Seen{Anchor: anchor}
	b, err := k.baseline(anchor.ServiceKey)
	if err != nil {
		return nil, err
	}
	if !k.isOnHardware(state) {
		lost.Baseline = recovery.Baseline{Bans: b.Bans, Access: b.Access}
		return lost, nil
	}
	b.Accept(anchor.Tables, state.Baseline.JoinPolicy)
	supported, err := state.Baseline.Votes.Supported(k.options.Dir)
	if err != nil {
		return nil, errors.Join(errRecords, err)
	}
	var votes []recovery.Vote
	for _, p := range supported {
		vote := recovery.VoteFor(p.ID, p.Text, nil)
		if vote != nil {
			b.Vote(*vote) // in case the keeper has stopped before noteBans
			votes = append(votes, *vote)
		}
	}
	for _, dir := range k.stateDirs() {
		seen, err := dir.Seen(anchor.ServiceKey)
		if err != nil {
			return nil, errors.Join(errRecords, err)
		}
		// A proposal that the last poll lacks may be decided, but the host may also have delayed it until after that poll.
		votes = append(votes, seen.Votes...)
	}
	for _, vote := range votes {
		lost.Votes = append(lost.Votes, vote.WithoutKnownActions()) // any other open vote would call a person after each outage
	}
	lost.Baseline = b
	return lost, nil
}

// addLaterBans adds what the last poll admits, and a join policy that the member has read since does not.
// The member's own bans lack what it has never seen allowed.
func (k *Keeper) addLaterBans(state *monitor.State, b *recovery.Baseline) error {
	anchor := &state.Baseline.Anchor
	for _, dir := range k.stateDirs() {
		seen, err := dir.Seen(anchor.ServiceKey)
		if err != nil {
			return errors.Join(errRecords, err)
		}
		if !seen.JoinPolicyOutdated && seen.Committed.SeqNo > anchor.Committed.SeqNo {
			b.AddLaterBans(seen.Baseline)
		}
	}
	return nil
}

// Lift ends bans for a keeper, which may keep running. These may be bans that only the member's own state has.
func Lift(ctx context.Context, o Options, names []string) error {
	settings, err := o.load()
	if err != nil {
		return err
	}
	k, err := load(o, settings)
	if err != nil {
		return err
	}
	key, err := monitor.Directory(o.Dir).PolledKey()
	if err != nil {
		return err
	}
	for _, dir := range k.stateDirs() {
		known, err := dir.Baseline(key)
		if err != nil {
			return fmt.Errorf("read the bans: %w", err)
		}
		err = o.ownState().UpdateBaseline(ctx, key, func(b *recovery.Baseline) { b.AddBans(known) })
		if err != nil {
			return err
		}
	}
	return o.ownState().Lift(ctx, key, names)
}

// certificateFor returns the options that show the keeper's key in TLS. Nodes look only at the key, which the delegation names.
func certificateFor(keyPEM []byte) ([]client.Option, error) {
	key, err := identity.ParseKeyPEM(keyPEM)
	if err != nil {
		return nil, err
	}
	der, err := identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=keeper", NotBefore: time.Now(), Days: 1})
	if err != nil {
		return nil, err
	}
	return []client.Option{client.WithClientKey([]byte(identity.CertPEM(der)), key)}, nil
}
