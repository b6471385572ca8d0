package monitor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/base/words"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
	"synod/internal/store/founding"
)

// Seats returns those of a keeper's last complete poll. s may be nil.
func (s *State) Seats() []seats.Seat {
	if s == nil || s.Baseline == nil {
		return nil
	}
	return s.Baseline.Seats
}

// VotingSeats returns the seats whose nodes were voters at a keeper's last complete poll.
func (s *State) VotingSeats() []seats.Seat {
	return slices.DeleteFunc(slices.Clone(s.Seats()), func(seat seats.Seat) bool { return !slices.Contains(s.Baseline.Voters, seat.NodeID) })
}

func (s *service) readSeats(ctx context.Context, cl *client.Client, before *baseline, now *observation) (err error) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	now.Seats, err = committedSeats(ctx, cl, before, now)
	if err != nil {
		return err
	}
	now.Voters, err = votersOf(ctx, cl, now.Seats)
	return err
}

// votersOf returns the voters of a service with seats. A trusted node becomes one only when it has caught up, and
// no table shows that.
func votersOf(ctx context.Context, cl *client.Client, all []seats.Seat) ([]synod.NodeID, error) {
	if len(all) == 0 {
		return nil, nil
	}
	var voters map[synod.NodeID]nodewire.Voter
	_, err := cl.Get(ctx, "/node/config", &voters)
	if err != nil {
		return nil, fmt.Errorf("list the voters: %w", err)
	}
	return slices.Sorted(maps.Keys(voters)), nil
}

// committedSeats returns the seats of an observation. As with the join policy, nodes serve only their newest ones.
// A seat's node may be newer than the observation, but its host may not.
func committedSeats(ctx context.Context, cl *client.Client, before *baseline, now *observation) ([]seats.Seat, error) {
	written := max(now.lastWrite(founding.GroupRequests), now.lastWrite(founding.GroupNodes))
	// The removal of a host from the members may not have been committed.
	lacksHost := func(s seats.Seat) bool { return s.HostKey == "" }
	if before != nil && written <= before.Anchor.Committed.SeqNo && !slices.ContainsFunc(before.Seats, lacksHost) {
		return before.Seats, nil
	}
	all, at, err := seats.ListAt(ctx, cl)
	hadNone := before == nil || len(before.Seats) == 0
	if err != nil || (len(all) == 0 && hadNone) {
		return nil, err
	}
	if at.SeqNo < written {
		return nil, fmt.Errorf("the node is behind transaction %d", written)
	}
	err = cl.WaitCommitted(ctx, at)
	if err != nil {
		return nil, err
	}
	later, err := watch(ctx, cl, false)
	if err != nil {
		return nil, err
	}
	if later.Anchor.Tables.Rules != now.Anchor.Tables.Rules || later.Anchor.Tables.Members != now.Anchor.Tables.Members {
		return nil, errors.New("the seats may have changed during the poll")
	}
	return all, nil
}

// compareSeats raises an alert for a host who has got a seat without a verified vote. A host's word gets a
// virtual node the keeper's share, and its offer counts in the choice of a ledger. It may have been a member
// before, so the alert about the members is not enough.
func (r *record) compareSeats(before *baseline, now *observation) {
	for _, s := range now.Seats {
		_, had := seats.OfHost(before.Seats, s.HostID)
		if had || (now.votes != nil && slices.Contains(now.votes.Seated, s.HostID)) {
			continue
		}
		r.raise(kindMembers, "seat "+string(s.HostID), "member %s now hosts the seat %.32q, but no signed vote explains that. %s",
			words.ShortID(string(s.HostID)), s.Name, askMembers)
	}
}
