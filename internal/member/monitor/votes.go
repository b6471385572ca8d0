package monitor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod/client"
	"synod/internal/member/changes"
	"synod/internal/member/state"
)

// readVotes is for a keeper. The node reads its ledger only if members have been active.
func (s *service) readVotes(ctx context.Context, cl *client.Client, before *baseline, now *observation, known knowledge, others ...*changes.Reader) error {
	follower := changes.Follower{
		Client: cl, Dir: string(known.dir), Member: s.Keeper.Member, Hardware: s.Keeper.Hardware,
		Keys: append([]string{now.Anchor.ServiceKey}, known.keys...), Searched: known.searched,
	}
	var from baseline
	if before != nil {
		from = *before
		follower.Supported = before.Supported
	}
	// After months without a poll, the node has much ledger to read, so each attempt gets more time.
	limited, cancel := context.WithTimeout(ctx, s.Timeout*time.Duration(1+known.unread))
	defer cancel()
	result := follower.Follow(limited, before.anchor(), from.Votes, now.watch, others...)
	now.votes, now.feedErr = result.Findings, result.Unread
	now.Votes, now.JoinPolicy = result.Mark, result.JoinPolicy
	now.hidden = result.HiddenBans()
	if now.votes != nil {
		now.writes = now.votes.Writes
	}
	if now.Votes.Digest == "" {
		now.Supported = from.Supported
	}
	if now.JoinPolicy == nil && from.Anchor.Tables.JoinPolicy == now.Anchor.Tables.JoinPolicy {
		now.JoinPolicy = from.JoinPolicy
	}
	if now.JoinPolicy != nil {
		return nil
	}
	limited, cancel = context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	var err error
	now.JoinPolicy, err = state.ReadJoinPolicy(limited, cl, now.watch)
	return err
}

// unreadMax is the number of times that nodes may fail to show the writes since a keeper's last poll.
// A new node lacks older ledger files at first, and that alone must not call a person.
const unreadMax = 20

// retryFeed returns an error if the observation is to be repeated, instead of raising alerts.
func (s *service) retryFeed(r *record, now *observation) error {
	if s.Keeper == nil || now.feedErr == nil || r.Unread >= unreadMax {
		r.Unread, r.Searched = 0, nil
		return nil
	}
	r.Unread++
	return fmt.Errorf("the node does not show the votes since the last poll: %w", now.feedErr)
}

// outvoted returns a notice for each proposal that has passed without the member.
func (now *observation) outvoted() []Alert {
	if now.votes == nil {
		return nil
	}
	var notices []Alert
	for _, d := range now.votes.Decisions {
		if !d.Supported {
			notices = append(notices, newAlert(kindDecision, d.Proposal, "without your vote, "+changes.Describe(d)))
		}
	}
	return notices
}

// supported returns the proposals that have passed with the member.
func (now *observation) supported() []changes.Supported {
	if now.votes == nil {
		return nil
	}
	var all []changes.Supported
	for _, d := range now.votes.Decisions {
		if d.Supported {
			all = append(all, changes.Supported{ID: d.Proposal, Text: d.Text})
		}
	}
	return all
}

// ErrNoConsent says that a change would raise an alert.
var ErrNoConsent = errors.New("no vote explains a change since the last poll")

// CheckVotes is for a recovered service that is open, before a keeper signs for it. Until then, no node shows the votes
// that have passed between the last poll and the outage. keys has those between the known key and the client's.
func (m *Monitor) CheckVotes(ctx context.Context, cl *client.Client, known *State, keys []string) error {
	keys = slices.Concat(keys, known.Verified.Previous, []string{Fingerprint(known.Verified)})
	now, err := m.observe(ctx, cl, known.Baseline, knowledge{dir: m.dir, keys: keys, unread: unreadMax / 4, searched: m.searched})
	if err != nil {
		return err
	}
	var found record
	m.compare(&found, known.Baseline, now)
	switch {
	case len(found.Alerts) == 0:
		return nil
	case now.feedErr != nil:
		return fmt.Errorf("the recovered service does not show the votes since the last poll: %w", now.feedErr)
	}
	return fmt.Errorf("%w: %s", ErrNoConsent, found.Alerts[0].Text)
}
