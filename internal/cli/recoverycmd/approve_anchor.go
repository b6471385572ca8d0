package recoverycmd

import (
	"context"
	"errors"
	"path/filepath"

	"synod/internal/cli/command"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/member/state"
)

// newestSeen adds what the members' keepers on this machine have seen of a key, unless there is an --anchor.
// After a recovery by keepers, only they may know the new key.
func (a *approveCommand) newestSeen(key string) (*recovery.Seen, error) {
	seen, err := a.seen(key)
	if err != nil || a.anchor != "" {
		return seen, err
	}
	for _, signer := range a.signers {
		dirs, err := a.env.State().KeeperAnchors(signer.ID())
		if err != nil {
			return nil, err
		}
		for _, anchors := range dirs {
			takeNewer(seen, a.keeperSeen(state.Dir(filepath.Dir(anchors)), key))
		}
	}
	return seen, nil
}

// saveKeepersBans takes the error of a review. A member can lift only a ban that its own state has.
func (a *approveCommand) saveKeepersBans(ctx context.Context, err error) {
	refusal, ok := errors.AsType[*signing.Error](err)
	if !ok || len(refusal.Bans) == 0 {
		return
	}
	seen, err := a.newestSeen(a.lost)
	if err == nil {
		err = a.env.State().UpdateBaseline(ctx, a.lost, func(b *recovery.Baseline) { b.AddBans(seen.Baseline) })
	}
	if err != nil {
		command.Warn(a.env, "%s", state.NotSaved(err))
	}
}

// keeperSeen only warns if a file cannot be read: the keeper may run as another user.
func (a *approveCommand) keeperSeen(dir state.Dir, key string) *recovery.Seen {
	seen, err := dir.Seen(key)
	if err == nil {
		return seen
	}
	if !a.warnedOfAnchor {
		a.warnedOfAnchor = true
		command.Warn(a.env, "the check continues without what your keeper has seen; you can pass a copy of the keeper's file of the service with --anchor: %s", err)
	}
	return &recovery.Seen{}
}

// takeNewer takes a keeper's anchor if that is later. The result demands hardware if either does.
func takeNewer(own, keeper *recovery.Seen) {
	if keeper.Anchor == nil {
		return
	}
	hardware := keeper.Anchor.Hardware || (own.Anchor != nil && own.Anchor.Hardware)
	if own.Anchor == nil || keeper.Anchor.Committed.SeqNo > own.Anchor.Committed.SeqNo {
		own.Anchor, own.At = keeper.Anchor, keeper.At
	}
	if keeper.Baseline.IsKnown() && keeper.Committed.SeqNo >= own.Committed.SeqNo { // the keeper has verified the ballots
		own.Baseline.Accept(keeper.Baseline.Rules, keeper.Baseline.Allowed)
		own.JoinPolicyOutdated = keeper.JoinPolicyOutdated
	}
	own.Baseline.AddBans(keeper.Baseline)
	own.Anchor.Hardware = hardware
}
