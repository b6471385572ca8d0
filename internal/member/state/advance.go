package state

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/attest"
	"synod/internal/node/nodewire"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
)

// refreshTimeout bounds the requests that follow a member's command.
const refreshTimeout = 5 * time.Second

// Advance saves what the node has committed. It leaves the anchor as it is.
func (v *Visit) Advance(ctx context.Context) error {
	if v.watch == nil || v.behind {
		return nil
	}
	err := v.dir.locked(ctx, v.save)
	if err != nil {
		return err
	}
	return errors.Join(v.saveJoinPolicy(ctx), v.seeAccess(ctx))
}

// Refresh is Follow for a member's own act, so it also saves the anchor. A service that has no anchor, or has
// stopped responding, is no error.
func (d Dir) Refresh(ctx context.Context, cl *client.Client) error {
	if d == "" {
		return errNoDirectory
	}
	limited, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	results := d.readResults(limited, cl)
	v, err := d.checkAfterWrite(limited, cl)
	if errors.Is(err, ErrUnchecked) {
		return nil
	}
	if err != nil || v.watch == nil {
		return err
	}
	err = d.locked(ctx, v.inheritBaseline)
	if err == nil {
		err = d.SaveAnchor(ctx, &v.watch.Anchor, v.statement)
	}
	if err != nil {
		return err
	}
	err = v.advanceWith(ctx, results)
	d.fetchRows(limited, cl, &v.watch.Anchor)
	if err == nil && v.own.Newest == nil && len(v.own.Votes) > 0 {
		// This command has opened the service. Until then, no root could cover the results of votes.
		_ = d.Follow(limited, cl, nil) // after a failure, the votes just stay
	}
	return err
}

// checkAfterWrite is Check for a client that may have written through a follower. The follower then forwards the session's
// reads, so the primary has reported the commit. But the history is the follower's own, and can still lack the member's
// act, which a recovery would then doubt. So this waits for the follower, and takes its older history only if it stays behind or fails.
func (d Dir) checkAfterWrite(ctx context.Context, cl *client.Client) (*Visit, error) {
	asking, stopAsking := withPartOfTime(ctx, patience)
	defer stopAsking()
	committed, unknown := nodewire.ReadCommit(asking, cl.Get)
	first, err := d.Check(ctx, cl, nil)
	if err != nil || unknown != nil || first.watch == nil || first.watch.Root.TxID.SeqNo >= committed.SeqNo {
		return first, err
	}
	waiting, stopWaiting := withPartOfTime(ctx, patience)
	defer stopWaiting()
	_, err = WatchFrom(waiting, cl, committed)
	if err != nil {
		return first, nil //nolint:nilerr // the older history is still worth saving
	}
	second, err := d.Check(ctx, cl, nil)
	if errors.Is(err, ErrUnchecked) {
		return first, nil
	}
	return second, err
}

// Follow checks a node, advances the state, and drops the votes whose results are committed.
func (d Dir) Follow(ctx context.Context, cl *client.Client, policy *evidence.Policy) error {
	results := d.readResults(ctx, cl)
	v, err := d.Check(ctx, cl, policy)
	if err != nil {
		return err
	}
	return v.advanceWith(ctx, results)
}

// AcceptLoss is the way back: it moves the state to a node's history, if that lacks no more than a number of
// transactions. Otherwise the conflict stays, and the next connection names the number.
func (d Dir) AcceptLoss(ctx context.Context, cl *client.Client, policy *evidence.Policy, accepted uint64) error {
	v, err := d.visit(ctx, cl, policy)
	if err != nil || v.watch == nil || v.behind || (v.conflict != nil && v.conflict.Lost > accepted) {
		return err
	}
	err = d.locked(ctx, v.inheritBaseline)
	if err == nil {
		err = d.locked(ctx, func() error { return d.reset(&v.watch.Anchor, v.marks(), v.conflict != nil) })
	}
	if err != nil {
		return err
	}
	return v.Advance(ctx)
}

// ReplaceAnchor moves the state to an anchor, for a member who has accepted a loss. earlier has the service's earlier keys.
func (d Dir) ReplaceAnchor(ctx context.Context, a *founding.Anchor, earlier []string) error {
	return d.locked(ctx, func() error {
		var marks []mark
		for _, key := range append([]string{a.ServiceKey}, earlier...) {
			k, err := d.read(key)
			if err != nil {
				return err
			}
			marks = append(marks, k.marks...)
		}
		err := d.inheritFrom(a.ServiceKey, earlier)
		if err != nil {
			return err
		}
		return d.reset(a, marks, true)
	})
}

// reset gives up marks. Without a conflict, the baseline's join policy is of the same history, so what the next one lacks is banned.
func (d Dir) reset(a *founding.Anchor, marks []mark, conflicts bool) error {
	return d.edit(a.ServiceKey, func(m *memory) {
		if conflicts {
			m.Baseline.Rewind()
		}
		m.beginBaseline(a)
		m.Anchor = a
		m.Newest = a
		m.Root = nil
		m.At = time.Now().UTC()
		m.ReplacedBy = ""
		m.Accepted = a.Statement
		m.settle(marks)
	})
}

// SaveApproval lets members take their later steps of a recovery without being asked again, and check the next
// recovery if this one is interrupted.
func (d Dir) SaveApproval(ctx context.Context, v *recovery.Verdict, approval *recovery.Approval, members ...synod.MemberID) error {
	anchor := v.Recovery.Anchor()
	var err error
	if approval.Baseline != nil {
		err = d.UpdateBaseline(ctx, anchor.ServiceKey, func(b *recovery.Baseline) { b.Approve(*approval.Baseline) })
	}
	if err == nil {
		err = d.SaveAnchor(ctx, anchor, &v.Recovery.Statement)
	}
	if err != nil || len(approval.Accepted) == 0 {
		return err
	}
	return d.update(ctx, anchor.ServiceKey, func(m *memory) {
		for _, id := range members {
			m.addConsents(id, approval.Accepted)
		}
	})
}

func (m *memory) addConsents(id synod.MemberID, accepted []string) {
	if m.Consents == nil {
		m.Consents = map[synod.MemberID][]string{}
	}
	m.Consents[id] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(m.Consents[id], accepted))))
}

// approve gives up what the member has seen of the lost service until now. What it sees there later still
// counts, or a rehearsal could take the original's place.
func (d Dir) approve(a *founding.Anchor, previous string) error {
	lost, err := d.read(previous)
	if err != nil {
		return err
	}
	return d.edit(a.ServiceKey, func(m *memory) {
		m.Accepted = a.Statement
		m.settle(lost.marks)
		m.inherit(lost.memory)
	})
}

// SavePoll is for a keeper's own directory, whose monitor has verified the history and the votes, and has read the join policy.
func (d Dir) SavePoll(ctx context.Context, a *founding.Anchor, policy *attest.Policy, now time.Time) error {
	return d.update(ctx, a.ServiceKey, func(m *memory) {
		if policy != nil && isOnHardware(a, m.Baseline) {
			m.Baseline.See(policy, a.Tables.JoinPolicy)
			m.Baseline.Accept(a.Tables, policy)
		}
		m.Newest = a
		m.Root = nil
		m.At = now.UTC()
	})
}

func (v *Visit) marks() []mark {
	marks := slices.Clone(v.own.marks)
	for _, k := range v.others {
		marks = append(marks, k.marks...)
	}
	return marks
}

// isOvertaken reports whether another command has saved a later state since the check, or one of another history.
func (v *Visit) isOvertaken(m *memory) bool {
	switch {
	case m.Newest == nil:
		return false
	case m.Newest.Statement == v.watch.Anchor.Statement:
		return m.Newest.Committed.SeqNo > v.watch.Anchor.Committed.SeqNo
	}
	return v.own.Newest == nil || m.Newest.Statement != v.own.Newest.Statement || m.Newest.Committed != v.own.Newest.Committed
}

// earlier returns the keys from which the present one inherits. The newest that the service has had comes first.
func (v *Visit) earlier() ([]*known, error) {
	earlier, err := v.dir.readAgain(v.others)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(earlier, func(a, b *known) int { return slices.Index(v.path, b.Key) - slices.Index(v.path, a.Key) })
	if v.own.Newest != nil || v.statement == nil || v.statement.Previous == nil || v.statement.Previous.ServiceKey == v.own.Key {
		return earlier, nil
	}
	// Votes and bans also outlast a recovery that the user follows by a new pin.
	lost, err := v.dir.read(v.statement.Previous.ServiceKey)
	return append(earlier, lost), err
}

// readAgain returns keys with their present baselines: another command may have saved a ban since the check.
// Their marks stay those that were compared.
func (d Dir) readAgain(keys []*known) ([]*known, error) {
	var again []*known
	for _, k := range keys {
		m, err := d.memory(k.Key)
		if err != nil {
			return nil, err
		}
		present := *k
		present.memory = m
		again = append(again, &present)
	}
	return again, nil
}

func (v *Visit) inheritBaseline() error {
	earlier, err := v.earlier()
	if err != nil {
		return err
	}
	return v.dir.edit(v.own.Key, func(m *memory) { m.inheritBaseline(earlier) })
}

func (v *Visit) save() error {
	v.dir.migrateRest()
	earlier, err := v.earlier()
	if err != nil {
		return err
	}
	err = v.dir.edit(v.own.Key, func(m *memory) {
		m.inheritBaseline(earlier)
		v.inheritRemovals(m, earlier)
		for _, k := range v.others {
			if !v.own.isCopy {
				m.AddReplaced(slices.Concat(k.Replaces, []string{k.Key})...)
			}
		}
		if v.isOvertaken(m) {
			return
		}
		m.Newest = &v.watch.Anchor
		m.Root = v.watch.Root
		m.At = time.Now().UTC()
		m.settle(v.marks())
		for _, k := range earlier {
			m.inherit(k.memory)
			if v.wasApprovedEarlier() {
				m.Accepted = v.watch.Anchor.Statement
				m.settle(k.marks)
			}
		}
	})
	if err != nil || v.own.isCopy {
		return err
	}
	for _, k := range v.others {
		if k.ReplacedBy == "" {
			err = errors.Join(err, v.dir.edit(k.Key, func(m *memory) { m.ReplacedBy = v.own.Key }))
		}
	}
	return err
}

func (v *Visit) saveJoinPolicy(ctx context.Context) error {
	digest := v.watch.Anchor.Tables.JoinPolicy
	b, err := v.dir.Baseline(v.own.Key)
	if err != nil || !isOnHardware(&v.watch.Anchor, b) || digest == b.ShownDigest {
		return err
	}
	limited, cancel := withPartOfTime(ctx, patience)
	defer cancel()
	policy, err := ReadJoinPolicy(limited, v.client, v.watch)
	if err != nil {
		return fmt.Errorf("%w: %w", errNoJoinPolicy, err)
	}
	return v.dir.update(ctx, v.own.Key, func(m *memory) {
		if m.Newest != nil && m.Newest.Tables.JoinPolicy == digest { // else another command has saved a later one
			m.Baseline.See(policy, digest)
		}
	})
}

var errNoJoinPolicy = errors.New("the join policy, which a recovery is checked against, was not saved")
