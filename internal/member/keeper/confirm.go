package keeper

import (
	"context"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/consortium/delegation"
	"synod/internal/govwire"
)

const (
	// ConfirmTimeout is the time in which a keeper has to confirm its member's vote for a ban.
	ConfirmTimeout  = 30 * time.Second
	confirmInterval = 250 * time.Millisecond
)

// Confirmation says whose keepers have signed a report that names a vote. It leaves out members without a keeper.
type Confirmation struct{ Confirmed, Missing []synod.MemberID }

// AwaitVote waits until the keepers of some members have saved the members' yes to a proposal. A host can keep the vote
// from a keeper, and fail each request. So all members count as missing until a response says otherwise.
func AwaitVote(ctx context.Context, cl *client.Client, proposal string, members []synod.MemberID) Confirmation {
	ctx, cancel := context.WithTimeout(ctx, ConfirmTimeout)
	defer cancel()
	deadline, _ := ctx.Deadline()
	result := Confirmation{Missing: members}
	for {
		mayCome := true
		keepers, err := keepersOf(ctx, cl, members)
		if err == nil {
			result, mayCome = confirmationBy(keepers, proposal, deadline)
		}
		if !mayCome {
			return result
		}
		ended := ctxtime.Sleep(ctx, confirmInterval)
		if ended != nil {
			return result
		}
	}
}

// keepersOf asks for reports only if one of the members has a keeper, because a node of CCF has none to show.
func keepersOf(ctx context.Context, cl *client.Client, members []synod.MemberID) ([]delegation.Keeper, error) {
	all, err := govwire.ReadMembers(ctx, cl.Governance)
	isKept := func(m govwire.Member) bool { return m.KeeperKey() != "" && slices.Contains(members, m.ID) }
	if err != nil || !slices.ContainsFunc(all, isKept) {
		return nil, err
	}
	summary, err := Status(ctx, cl)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(summary.Keepers, func(k delegation.Keeper) bool { return k.Key == "" || !slices.Contains(members, k.Member) }), nil
}

// confirmationBy also reports whether a missing keeper may report again before the deadline.
func confirmationBy(keepers []delegation.Keeper, proposal string, deadline time.Time) (c Confirmation, mayCome bool) {
	for _, k := range keepers {
		if slices.Contains(k.Votes, proposal) {
			c.Confirmed = append(c.Confirmed, k.Member)
			continue
		}
		c.Missing = append(c.Missing, k.Member)
		mayCome = mayCome || k.NextReport.Before(deadline)
	}
	return c, mayCome
}
