package state

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/removal"
	"synod/internal/consortium/servicefile"
	"synod/internal/govwire"
	"synod/internal/store/founding"
)

// passedMax is the number of votes that are kept once they have passed.
const passedMax = 20

// SaveVote remembers a yes vote, if a host would gain by dropping its result. Call it before the ballot is sent.
func (d Dir) SaveVote(ctx context.Context, cl *client.Client, id string, proposal []byte) error {
	key, err := keyOf(cl.ServiceCertificate())
	if err != nil {
		return err
	}
	cast, err := d.saveBans(ctx, cl, key, id, proposal)
	if err != nil || cast == nil {
		return err
	}
	cast.Service = key
	return d.update(ctx, key, func(m *memory) {
		v := servicefile.Vote{Vote: *cast, Removals: removal.Of(proposal)}
		if m.Newest != nil {
			v.Statement = m.Newest.Statement
			v.After = m.Newest.Committed
		}
		m.AddVote(v)
	})
}

// SaveUnreadVote remembers a yes for a proposal whose text the node has withheld. On hardware, that may be a ban.
func (d Dir) SaveUnreadVote(ctx context.Context, key, id string) error {
	return d.UpdateBaseline(ctx, key, func(b *recovery.Baseline) {
		if b.IsKnown() {
			voted := b.Voted // stays, so that the text still counts if the member repeats its vote
			b.Vote(recovery.Vote{Proposal: id, Unread: true})
			b.Voted = voted
		}
	})
}

// SaveBans is the part of SaveVote that a keeper needs.
func (d Dir) SaveBans(ctx context.Context, cl *client.Client, id string, proposal []byte) error {
	key, err := keyOf(cl.ServiceCertificate())
	if err == nil {
		_, err = d.saveBans(ctx, cl, key, id, proposal)
	}
	return err
}

func (d Dir) saveBans(ctx context.Context, cl *client.Client, key, id string, proposal []byte) (*recovery.Vote, error) {
	cast := d.voteFor(ctx, cl, key, strings.ToLower(id), proposal)
	if cast == nil {
		return nil, nil
	}
	return cast, d.UpdateBaseline(ctx, key, func(b *recovery.Baseline) { b.Vote(*cast) })
}

// Readmitted returns the member's bans that a proposal would undo.
func (d Dir) Readmitted(cl *client.Client, proposal []byte) []recovery.Ban {
	key, _ := keyOf(cl.ServiceCertificate()) // SaveVote reports each failure
	b, _ := d.Baseline(key)
	cast := recovery.VoteFor("", proposal, nil)
	removals := b.ReadmittedBy(majority.ActionsOf(proposal, nil))
	if cast == nil {
		return removals
	}
	return append(b.Readmits(*cast), removals...)
}

// voteFor also finds out which code a withdrawn release has. That is the service's word, which a host could change just for
// this vote. So the vote is a doubt of its own if the node and the anchor disagree, or if neither knows the release.
func (d Dir) voteFor(ctx context.Context, cl *client.Client, key, id string, proposal []byte) *recovery.Vote {
	isWithdrawal := func(a majority.Action) bool { return a.WithdrawsUnknown(nil) }
	if !slices.ContainsFunc(majority.ActionsOf(proposal, nil), isWithdrawal) {
		return recovery.VoteFor(id, proposal, nil)
	}
	saved := majority.Rows{}
	anchor, _ := d.Anchor(key) // the review reports a damaged one
	if anchor != nil {
		saved.Add(founding.GroupSettings, d.Rows(founding.GroupSettings, anchor.Tables.Rules))
	}
	known := recovery.VoteFor(id, proposal, saved)
	ctx, cancel := withPartOfTime(ctx, patience)
	defer cancel()
	_, rows, err := readRows(ctx, cl, founding.GroupSettings)
	if err != nil {
		return known
	}
	cast := recovery.VoteFor(id, proposal, rows)
	isSpared := func(removal majority.Action) bool {
		return !slices.ContainsFunc(cast.Changes, func(a majority.Action) bool { return reflect.DeepEqual(a, removal) })
	}
	cast.Unread = cast.Unread || slices.ContainsFunc(known.Changes, isSpared)
	return cast
}

// inherit copies from an earlier key, which keeps its votes: this one may be a copy.
func (m *memory) inherit(earlier *memory) {
	for _, v := range earlier.Votes {
		if !slices.Contains(m.Inherited, v.Proposal) {
			m.Inherited = append(m.Inherited, v.Proposal)
			m.AddVote(v)
		}
	}
}

// results has the proposals that are no longer open, by ID. One that the node lacks has no state.
type results map[string]client.Proposal

// readResults comes before the check, so that the saved root covers each result. After an error, a vote just stays.
func (d Dir) readResults(ctx context.Context, cl *client.Client) results {
	key, err := keyOf(cl.ServiceCertificate())
	if err != nil {
		return nil
	}
	m, err := d.memory(key)
	if err != nil || m.Newest == nil {
		return nil
	}
	ctx, cancel := withPartOfTime(ctx, patience)
	defer cancel()
	found := results{}
	for _, v := range slices.Backward(m.Votes) {
		p, err := cl.Proposal(ctx, v.Proposal)
		if synod.HasStatus(err, http.StatusNotFound) {
			found[v.Proposal] = resultOfMissing(ctx, cl, v.Proposal)
		}
		if err != nil || p.State == client.ProposalOpen {
			continue
		}
		err = cl.WaitCommitted(ctx, p.TxID)
		if err == nil {
			found[v.Proposal] = *p
		}
	}
	return found
}

// resultOfMissing is for a proposal that a node lacks. Nodes delete decided ones, but a follower may also be behind,
// so a majority must confirm it. The member cannot learn the result then, as if the proposal had been dropped.
func resultOfMissing(ctx context.Context, cl *client.Client, id string) client.Proposal {
	newest, err := NewestRoot(ctx, cl)
	if err != nil {
		return client.Proposal{}
	}
	resp, err := cl.Get(ctx, govwire.PathProposals, nil)
	if err != nil || resp.TxID.SeqNo < newest.TxID.SeqNo || bytes.Contains(resp.Body, []byte(id)) {
		return client.Proposal{}
	}
	err = cl.WaitCommitted(ctx, resp.TxID)
	if err != nil {
		return client.Proposal{}
	}
	return client.Proposal{State: client.ProposalDropped, TxID: resp.TxID}
}

func (v *Visit) advanceWith(ctx context.Context, found results) error {
	err := v.Advance(ctx)
	if err != nil || v.watch == nil || v.behind || len(found) == 0 {
		return err
	}
	_ = v.notePassed(ctx, found) //nolint:errcheck // the list is advice, so it must stop no command. synod status reports a damaged one
	return v.dir.update(ctx, v.own.Key, func(m *memory) {
		for _, cast := range m.Votes {
			if v.isOver(cast, found) && found[cast.Proposal].State == client.ProposalAccepted {
				m.Passed = append(m.Passed, cast.Vote)
			}
		}
		m.Passed = m.Passed[max(0, len(m.Passed)-passedMax):]
		m.Votes = slices.DeleteFunc(m.Votes, func(cast servicefile.Vote) bool { return v.isOver(cast, found) })
	})
}

// isOver keeps a vote whose proposal a recovery or a resume has hidden or dropped, unless the member has accepted that history.
func (v *Visit) isOver(cast servicefile.Vote, found results) bool {
	p, closed := found[cast.Proposal]
	now := v.watch.Anchor
	// A vote before the opening has no statement.
	neverLost := v.statement != nil && v.statement.Kind == founding.Start
	interrupted := cast.Statement != now.Statement && !neverLost
	accepted := v.own.Accepted == now.Statement
	switch {
	case !closed || p.TxID.SeqNo > now.Committed.SeqNo:
		return false
	case p.State == "":
		return interrupted && accepted
	case p.State == client.ProposalDropped:
		return !interrupted || accepted
	}
	return true
}

// DropPassed drops the votes for proposals whose deciding ballots the caller has verified in the history of a watch.
// Nothing else shows them after a recovery, because its opening deletes the decided proposals.
func (d Dir) DropPassed(ctx context.Context, w *founding.Watch, earlierKeys, passed []string) error {
	drop := func(m *memory) {
		m.Votes = slices.DeleteFunc(m.Votes, func(cast servicefile.Vote) bool { return slices.Contains(passed, cast.Proposal) })
	}
	return d.locked(ctx, func() error {
		key := w.Anchor.ServiceKey
		own, err := d.memory(key)
		if err != nil || own.Newest == nil {
			return err
		}
		// A vote must stay until the next recovery would demand its result.
		if own.Newest.Statement != w.Anchor.Statement || own.Newest.Committed.SeqNo < LastWrite(w, founding.GroupRequests) {
			return nil
		}
		replacing := []string{key}
		for _, earlier := range earlierKeys {
			m, err := d.memory(earlier)
			if err != nil {
				return err
			}
			if slices.Contains(replacing, m.ReplacedBy) { // else this service may be a copy
				replacing = append(replacing, earlier)
			}
		}
		for _, k := range replacing {
			err = errors.Join(err, d.edit(k, drop))
		}
		return err
	})
}
