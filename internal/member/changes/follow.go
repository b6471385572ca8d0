package changes

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/attest"
	"synod/internal/member/state"
	"synod/internal/node/gov"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// Follower verifies the votes of one service.
type Follower struct {
	Client *client.Client
	Dir    string // has the file of a Mark
	// Member is the one whose own yes is enough, or nil. Supported has the open proposals that a release up to
	// 0.4.0 has seen it support.
	Member    *x509.Certificate
	Supported []string
	Keys      []string // that the service has had, with its present one
	Hardware  bool     // the service is known to have run on hardware
	// Searched is to be kept for the next call, as long as the result is Unread. It may be nil.
	Searched     majority.Searches
	AllDecisions bool // as in majority.Judge
}

// Result is what has happened between an anchor and a watch.
type Result struct {
	// Findings is nil if nothing was written, or if Unread says why the writes are not known.
	*majority.Findings
	Unread error
	Mark   Mark // belongs to the watch's anchor
	// JoinPolicy is that of verified rows, if this call has read any.
	JoinPolicy *attest.Policy

	shown  recovery.Baseline // has seen each join policy in the feed
	undone recovery.Baseline // has the bans that decisions lack in their own transactions
}

// HiddenBans returns the bans in a feed that the join policy at its end may hide. A host that poses as the service can show the
// ballots for a ban, and then leave the row as it is, or put it back without a vote.
func (r Result) HiddenBans() recovery.Baseline {
	hidden := r.undone
	if r.Findings != nil && r.Disputed[founding.GroupJoinPolicy] != "" {
		hidden.AddBans(r.shown)
	}
	return hidden
}

// see takes the rows after a transaction.
func (r *Result) see(seqno synod.SeqNo, writes []majority.Write, rows majority.Rows) {
	if slices.ContainsFunc(writes, isOfJoinPolicy) {
		r.shown.See(joinPolicyOf(rows), "")
	}
	if len(r.Decisions) == 0 || r.Decisions[len(r.Decisions)-1].SeqNo != seqno {
		return
	}
	after := recovery.Baseline{Shown: joinPolicyOf(rows)}
	after.Vote(recovery.Vote{Changes: r.Decisions[len(r.Decisions)-1].Actions})
	r.undone.AddBans(recovery.Baseline{Bans: after.Contradicted(nil)})
}

var errOtherRows = errors.New("the writes that the node shows do not lead to its digests")

// Follow goes from an anchor, which may be nil, to a watch. The caller verifies that the watch's root extends its
// history, and asks for a watch with rows unless the mark has them. If it reads the feed since the anchor, it serves others too.
func (f *Follower) Follow(ctx context.Context, before *founding.Anchor, mark Mark, w *founding.Watch, others ...*Reader) Result {
	last := state.LastWrite(w, founding.GroupRequests)
	for group := range founding.RuleTables {
		last = max(last, state.LastWrite(w, group))
	}
	written := before != nil && last > before.Committed.SeqNo
	changed := before != nil && !maps.Equal(before.Tables.OfRules(), w.Anchor.Tables.OfRules())
	shown := majority.NewRows(w.Rows)
	begins := !mark.HasRows && shown.Match(&w.Anchor)
	if !written && !changed && !begins {
		return Result{Mark: mark}
	}
	s, damage := mark.load(f.Dir)
	judge := f.newJudge(ctx, s, w)
	if mark.Digest == "" {
		s.Support(f.Supported)
	}
	result := Result{Findings: &judge.Findings, Unread: damage, Mark: mark}
	if damage == nil && written {
		result.shown.Shown = joinPolicyOf(s.Rows)
		add := func(seqno synod.SeqNo, writes []majority.Write) error {
			err := judge.Add(seqno, writes)
			if s.Hardware && s.Rows != nil {
				result.see(seqno, writes, s.Rows)
			}
			return err
		}
		result.Unread = f.read(ctx, majority.Tables(), before.Committed, last, add, others...)
	}
	diverges := s.Rows != nil && !s.Rows.Match(&w.Anchor)
	switch {
	case result.Unread == nil && !diverges:
	case !changed && damage == nil: // the saved rows still hold, and only lack some ballots
		return Result{Mark: mark, Unread: cmp.Or(result.Unread, errOtherRows)}
	case result.Unread != nil:
		return Result{Unread: result.Unread}
	default:
		for group := range founding.RuleTables {
			judge.Dispute(group, errOtherRows.Error())
		}
		s.Rows = nil
	}
	if begins {
		f.begin(ctx, s, shown, w)
	}
	result.Mark, result.JoinPolicy = markOf(s), joinPolicyOf(s.Rows)
	return result
}

func (f *Follower) newJudge(ctx context.Context, s *majority.State, w *founding.Watch) *majority.Judge {
	s.Hardware = s.Hardware || f.Hardware || w.Anchor.Hardware
	return &majority.Judge{
		State: s, Member: f.Member, Keys: f.Keys, Searched: f.Searched, AllDecisions: f.AllDecisions,
		RootAt: func(size, count synod.SeqNo) ([32]byte, [][32]byte, error) {
			return state.EarlierRoot(ctx, f.Client, w.Root, size, count)
		},
		OpenBefore: func(seqno synod.SeqNo) (map[string]*majority.Proposal, error) {
			return f.readOpen(ctx, s.Rows, s.BeforeUnread, seqno, seqno)
		},
	}
}

func (f *Follower) read(ctx context.Context, names []string, since synod.TxID, last synod.SeqNo, add func(synod.SeqNo, []majority.Write) error, others ...*Reader) error {
	if last == 0 {
		return errors.New("the node shows no last write")
	}
	own := &Reader{Tables: names, Last: last, Visit: func(seqno synod.SeqNo, change client.Change) error {
		if seqno > last {
			return fmt.Errorf("the feed lacks transaction %d", last)
		}
		var writes []majority.Write
		for _, w := range change.Writes {
			writes = append(writes, majority.Write(w))
		}
		return add(seqno, writes)
	}}
	Read(ctx, f.Client, since, append([]*Reader{own}, others...)...)
	return own.Err
}

// begin takes the first rows, and the signatures of the proposals that are open already. If the node does not
// show these now, they are read when such a proposal is accepted.
func (f *Follower) begin(ctx context.Context, s *majority.State, rows majority.Rows, w *founding.Watch) {
	last := state.LastWrite(w, founding.GroupRequests)
	s.Rows, s.LastWrite = rows, max(s.LastWrite, last)
	s.Unread, s.BeforeUnread = nil, synod.TxID{}
	if w.BeforeOpen.SeqNo == 0 {
		return
	}
	open, err := f.readOpen(ctx, rows, w.BeforeOpen, last, last+1)
	if err != nil {
		s.Unread, s.BeforeUnread = w.Open, w.BeforeOpen
		return
	}
	s.Open = open
}

// readOpen returns the proposals after since that are open before the transaction end. It reads up to last.
func (f *Follower) readOpen(ctx context.Context, rows majority.Rows, since synod.TxID, last, end synod.SeqNo) (map[string]*majority.Proposal, error) {
	earlier := majority.Judge{State: &majority.State{Rows: rows, Hardware: f.Hardware}, Member: f.Member, Keys: f.Keys}
	err := f.read(ctx, []string{tables.COSEHistory, tables.Proposals, tables.ProposalsInfo}, since, last, func(seqno synod.SeqNo, writes []majority.Write) error {
		if seqno < end {
			earlier.NoteRequests(seqno, writes)
		}
		return nil
	})
	return earlier.Open, err
}

func isOfJoinPolicy(w majority.Write) bool { return slices.Contains(founding.JoinPolicyTables, w.Map) }

func joinPolicyOf(rows majority.Rows) *attest.Policy {
	if rows == nil {
		return nil
	}
	policy, _ := gov.JoinPolicy(rows) // as on a node, a row that cannot be read admits nobody
	script, _ := rows.Get(tables.NodeJoinPolicy, tables.UnitKey())
	policy.NodeJoinPolicy = string(script)
	return policy
}
