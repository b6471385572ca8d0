package keeper

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/majority"
	"synod/internal/govwire"
	"synod/internal/member/changes"
)

const (
	// ConfirmTimeout is the time in which a keeper has to confirm its member's vote for a ban.
	ConfirmTimeout  = 30 * time.Second
	confirmInterval = 250 * time.Millisecond
)

// Confirmation says whose keepers have signed a report that names a vote. It leaves out members without a keeper.
type Confirmation struct{ Confirmed, Missing []synod.MemberID }

// voteDigest names a proposal with its actions. A ballot has only the ID, so a host could show the keeper another text, or none.
func voteDigest(p changes.Supported) string {
	actions, _ := json.Marshal(majority.ActionsOf(p.Text, nil)) // they are decoded JSON
	return sha256hex.Sum(append([]byte(p.ID), actions...))
}

func voteDigests(proposals []changes.Supported) []string {
	var digests []string
	for _, p := range proposals {
		if p.Text != nil {
			digests = append(digests, voteDigest(p))
		}
	}
	return digests
}

// AwaitVote waits until the keepers of some members have saved the members' yes to a proposal. A host can keep the vote
// from a keeper, and fail each request. So all members count as missing until a response says otherwise.
func AwaitVote(ctx context.Context, cl *client.Client, proposal changes.Supported, members []synod.MemberID) Confirmation {
	ctx, cancel := context.WithTimeout(ctx, ConfirmTimeout)
	defer cancel()
	deadline, _ := ctx.Deadline()
	result := Confirmation{Missing: members}
	for {
		mayCome := true
		keepers, err := OfMembers(ctx, cl, func(id synod.MemberID) bool { return slices.Contains(members, id) })
		if err == nil {
			result, mayCome = confirmationBy(keepers, voteDigest(proposal), deadline)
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

// OfMembers returns the keepers of the wanted members. It asks for reports only if one of them has a keeper,
// because a node of CCF has none to show.
func OfMembers(ctx context.Context, cl *client.Client, isWanted func(synod.MemberID) bool) ([]delegation.Keeper, error) {
	all, err := govwire.ReadMembers(ctx, cl.Governance)
	isKept := func(m govwire.Member) bool { return m.KeeperKey() != "" && isWanted(m.ID) }
	if err != nil || !slices.ContainsFunc(all, isKept) {
		return nil, err
	}
	summary, err := Status(ctx, cl)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(summary.Keepers, func(k delegation.Keeper) bool { return k.Key == "" || !isWanted(k.Member) }), nil
}

// confirmationBy also reports whether a missing keeper may report again before the deadline.
func confirmationBy(keepers []delegation.Keeper, digest string, deadline time.Time) (c Confirmation, mayCome bool) {
	for _, k := range keepers {
		if slices.Contains(k.Votes, digest) {
			c.Confirmed = append(c.Confirmed, k.Member)
			continue
		}
		c.Missing = append(c.Missing, k.Member)
		mayCome = mayCome || k.NextReport.Before(deadline)
	}
	return c, mayCome
}
