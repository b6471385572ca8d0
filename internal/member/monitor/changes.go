package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/base/words"
	"synod/internal/member/state"
	"synod/internal/node/nodewire"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// rule is a group of tables whose change raises an alert.
type rule struct {
	group, kind, name string
	digest            func(founding.Digests) string
}

var rules = []rule{
	{founding.GroupConstitution, kindConstitution, "the constitution", func(d founding.Digests) string { return d.Constitution }},
	{founding.GroupMembers, kindMembers, "the list of members", func(d founding.Digests) string { return d.Members }},
	{founding.GroupJoinPolicy, kindCode, "the join policy", func(d founding.Digests) string { return d.JoinPolicy }},
	{founding.GroupApplication, kindCode, "the application", func(d founding.Digests) string { return d.Application }},
}

// observation is what one poll has found. It counts only once its root is known to extend the history.
type observation struct {
	baseline
	watch *founding.Watch
	// The rest is about the transactions since the last poll.
	writes    map[string][]synod.SeqNo // by group: the first two that wrote to it
	joined    []string                 // code of the nodes that they made trusted
	recovered bool                     // one of them has begun a recovery
	feedErr   error                    // why they could not be read
	votes     *votes                   // only for a keeper
	// proposals describes the proposal of each transaction that last changed a rule.
	proposals map[synod.SeqNo]string
}

// observe finds what a service's rules and code are, and what has happened to them since before,
// which may be nil.
func (s *service) observe(ctx context.Context, cl *client.Client, before *baseline) (*observation, error) {
	limited, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	w, err := watch(limited, cl)
	if err != nil {
		return nil, err
	}
	now := &observation{baseline: baseline{Anchor: w.Anchor}, watch: w, writes: map[string][]synod.SeqNo{}}
	if before != nil && now.lastWrite(founding.GroupNodes) <= before.Anchor.Committed.SeqNo {
		now.Code = before.Code
	} else if now.Code, err = s.runningCode(limited, cl); err != nil {
		return nil, err
	}
	read := s.readWrites
	if s.Keeper != nil {
		read = s.readVotes
		now.JoinPolicy, err = joinPolicy(limited, cl, before, now)
		if err != nil {
			return nil, err
		}
		now.Seats, err = committedSeats(limited, cl, before, now)
		if err != nil {
			return nil, err
		}
		now.Voters, err = votersOf(limited, cl, now.Seats)
		if err != nil {
			return nil, err
		}
	}
	if before != nil {
		now.feedErr = read(ctx, cl, before, now)
		s.findProposals(ctx, cl, before, now)
	}
	return now, nil
}

func (now *observation) lastWrite(group string) synod.SeqNo {
	return state.LastWrite(now.watch, group)
}

func (s *service) runningCode(ctx context.Context, cl *client.Client) ([]string, error) {
	var nodes nodewire.Quotes
	if _, err := cl.Get(ctx, "/node/quotes", &nodes); err != nil {
		return nil, err
	}
	var code []string
	for _, n := range nodes.Quotes {
		code = append(code, s.codeOf(tables.QuoteInfo{Format: n.Format, Quote: n.Raw, Endorsements: n.Endorsements, UVMEndorsements: n.UVMEndorsements}))
	}
	return sorted(code), nil
}

func sorted(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// codeOf names the code in a node's evidence.
func (s *service) codeOf(q tables.QuoteInfo) string {
	c := evidence.Check(&evidence.Recorded{Quote: q.ForVerifier()}, evidence.Options{Roots: s.Roots, AllowVirtual: true, AllowOutOfDate: true}).Claims
	switch {
	case c.Measurement == nil:
		return fmt.Sprintf("%.40s evidence that does not verify", q.Format)
	case !q.OnHardware():
		return fmt.Sprintf("virtual, host data %x", c.HostData)
	}
	return fmt.Sprintf("%s, host data %x, measurement %x", c.Platform, c.HostData, c.Measurement)
}

// ambiguousGroups returns the groups that were written since before, and whose digest does not tell
// what happened. Members could change a rule, use it and change it back between two polls. Likewise, a
// node could join, get the secrets and leave.
func (now *observation) ambiguousGroups(before *baseline) []string {
	var groups []string
	if now.votes == nil { // a keeper judges the join policy instead
		groups = append(groups, founding.GroupNodes)
	}
	for _, r := range rules {
		if r.digest(before.Anchor.Tables) == r.digest(now.Anchor.Tables) {
			groups = append(groups, r.group)
		}
	}
	return slices.DeleteFunc(groups, func(group string) bool { return now.lastWrite(group) <= before.Anchor.Committed.SeqNo })
}

var errCaughtUp = errors.New("the feed has reached the last write")

// readWrites reads the writes to the ambiguous groups from the change feed. Most polls have none, so the
// node rarely reads its ledger.
func (s *service) readWrites(ctx context.Context, cl *client.Client, before *baseline, now *observation) error {
	groupOf := map[string]string{}
	var last synod.SeqNo
	for _, group := range now.ambiguousGroups(before) {
		last = max(last, now.lastWrite(group))
		for table := range now.watch.Written[group] {
			groupOf[table] = group
		}
	}
	if last == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	names := append(slices.Collect(maps.Keys(groupOf)), tables.Foundings)
	return readChanges(ctx, cl, names, before.Anchor.Committed, last, func(seqno synod.SeqNo, change client.Change) error {
		return s.noteTransaction(now, groupOf, seqno, change.Writes)
	})
}

// noteTransaction counts all recoveries as one write to the join policy. Each adds its code, so none can undo another.
func (s *service) noteTransaction(now *observation, groupOf map[string]string, seqno synod.SeqNo, writes []client.ChangedValue) error {
	isRecovery := slices.ContainsFunc(writes, func(w client.ChangedValue) bool { return w.Map == tables.Foundings })
	for _, w := range writes {
		group := groupOf[w.Map]
		if group == "" || (group == founding.GroupJoinPolicy && isRecovery && now.recovered) {
			continue
		}
		err := s.noteWrite(now, group, seqno, w)
		if err != nil {
			return err
		}
	}
	now.recovered = now.recovered || isRecovery
	return nil
}

// readChanges visits the writes to some tables, after the transaction since. The feed itself never
// ends, so last must be a transaction that wrote to one of them.
func readChanges(ctx context.Context, cl *client.Client, names []string, since synod.TxID, last synod.SeqNo, visit func(synod.SeqNo, client.Change) error) error {
	path := "/node/changes?maps=" + url.QueryEscape(strings.Join(sorted(names), ","))
	err := cl.Follow(ctx, client.Feed{Path: path, Since: since}, func(e client.Event) error {
		var change client.Change
		if err := json.Unmarshal(e.Data, &change); err != nil {
			return err
		}
		if err := visit(e.ID.SeqNo, change); err != nil {
			return err
		}
		if e.ID.SeqNo >= last {
			return errCaughtUp
		}
		return nil
	})
	if errors.Is(err, errCaughtUp) {
		return nil
	}
	return err
}

func (now *observation) countWrite(group string, seqno synod.SeqNo) {
	if writes := now.writes[group]; len(writes) < 2 && !slices.Contains(writes, seqno) {
		now.writes[group] = append(writes, seqno)
	}
}

func (s *service) noteWrite(now *observation, group string, seqno synod.SeqNo, w client.ChangedValue) error {
	now.countWrite(group, seqno)
	if group != founding.GroupNodes || w.Deleted {
		return nil
	}
	var node tables.NodeInfo
	if err := json.Unmarshal(w.Value, &node); err != nil {
		return fmt.Errorf("a node's row in transaction %d: %w", seqno, err)
	}
	if node.Status == tables.NodeTrusted {
		now.joined = sorted(append(now.joined, s.codeOf(node.QuoteInfo)))
	}
	return nil
}

// compare raises an alert for each difference between two polls.
func (r *record) compare(before *baseline, now *observation) {
	for _, rule := range rules {
		last := now.lastWrite(rule.group)
		if now.votes.cover(rule.group, last) {
			continue
		}
		cause := fmt.Sprintf("%s %d", rule.group, last)
		was := rule.digest(before.Anchor.Tables)
		is := rule.digest(now.Anchor.Tables)
		// One write that leaves the digest has changed nothing. A recovery makes such a write.
		if writes := now.writes[rule.group]; was != is {
			r.raise(rule.kind, cause, "%s has changed, last in transaction %d: its digest was %s, and is %s%s", rule.name, last, words.ShortID(was), words.ShortID(is), now.proposals[last])
		} else if len(writes) > 1 {
			r.raise(rule.kind, cause, "%s is as before, but transactions %d and %d wrote to it: a change may have been undone", rule.name, writes[0], last)
		}
	}
	r.compareSeats(before, now)
	// A keeper has judged all code that the join policy lists. Only a script can admit more.
	judged := now.JoinPolicy != nil && now.JoinPolicy.NodeJoinPolicy == ""
	for _, code := range sorted(slices.Concat(now.Code, now.joined)) {
		if !judged && !slices.Contains(before.Code, code) {
			r.raise(kindCode, code, "a node with other code became trusted: %s", code)
		}
	}
	if now.feedErr == nil {
		return
	}
	for _, group := range now.ambiguousGroups(before) {
		kind := kindCode
		last := now.lastWrite(group)
		if i := slices.IndexFunc(rules, func(r rule) bool { return r.group == group }); i >= 0 {
			kind = rules[i].kind
		}
		r.raise(kind, fmt.Sprintf("%s %d", group, last), "transaction %d wrote to the tables of %s, and the node does not show whether a change was undone since %s: %s",
			last, strings.ReplaceAll(group, "_", " "), before.Anchor.Committed, now.feedErr)
	}
}
