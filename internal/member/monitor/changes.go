package monitor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/member/changes"
	"synod/internal/member/state"
	"synod/internal/node/nodewire"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// rule is a group of tables whose change raises an alert.
type rule struct {
	group, kind, name string
}

var rules = []rule{
	{founding.GroupConstitution, kindConstitution, "the constitution"},
	{founding.GroupMembers, kindMembers, "the list of members"},
	{founding.GroupJoinPolicy, kindCode, "the join policy"},
	{founding.GroupApplication, kindCode, "the application"},
}

// observation is what one poll has found. It counts only once its root is known to extend the history.
type observation struct {
	baseline
	watch *founding.Watch
	// The rest is about the transactions since the last poll.
	writes    majority.FirstWrites
	joined    []string           // code of the nodes that they made trusted
	recovered bool               // one of them has begun a recovery
	feedErr   error              // why they could not be read
	weakened  record             // has the alerts of the kind kindSecrecy
	votes     *majority.Findings // only for a keeper; may be nil
	hidden    recovery.Baseline  // see changes.Result.HiddenBans
	// proposals describes the proposal of each transaction that last changed a rule.
	proposals map[synod.SeqNo]string
}

// knowledge is what a keeper needs besides its baseline to verify votes.
type knowledge struct {
	dir      Directory
	keys     []string          // that the service has had before
	unread   int               // see unreadMax
	searched majority.Searches // may be nil
}

// observe finds what a service's rules and code are, and what has happened to them since before,
// which may be nil.
func (s *service) observe(ctx context.Context, cl *client.Client, before *baseline, known knowledge) (*observation, error) {
	limited, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	w, err := watch(limited, cl, s.Keeper != nil && (before == nil || !before.Votes.HasRows))
	if err != nil {
		return nil, err
	}
	now := &observation{baseline: baseline{Anchor: w.Anchor}, watch: w, writes: majority.FirstWrites{}}
	if before != nil && now.lastWrite(founding.GroupNodes) <= before.Anchor.Committed.SeqNo {
		now.Code = before.Code
	} else if now.Code, err = s.runningCode(limited, cl); err != nil {
		return nil, err
	}
	secrecy, accepted := now.secrecyReader(before), now.newAcceptances(before)
	if s.Keeper != nil {
		err = s.readVotes(ctx, cl, before, now, known, secrecy, &accepted.Reader)
		if err == nil {
			err = s.readSeats(ctx, cl, before, now)
		}
		if err != nil {
			return nil, err
		}
	}
	if before != nil {
		s.readWrites(ctx, cl, before, now, secrecy, &accepted.Reader)
	}
	s.readThreshold(ctx, cl, now, secrecy)
	s.describeProposals(ctx, cl, now, accepted)
	return now, nil
}

// changedGroups says for each group of founding.RuleTables whether it has another digest than before.
// None has if before is nil.
func (now *observation) changedGroups(before *baseline) map[string]bool {
	if before == nil {
		return nil
	}
	changed, was := map[string]bool{}, before.Anchor.Tables.OfRules()
	for group, digest := range now.Anchor.Tables.OfRules() {
		changed[group] = digest != was[group]
	}
	return changed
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
func (s *service) ambiguousGroups(before *baseline, now *observation) []string {
	var groups []string
	if s.Keeper == nil { // a keeper judges the join policy instead
		groups = append(groups, founding.GroupNodes)
	}
	changed := now.changedGroups(before)
	for _, r := range rules {
		if !changed[r.group] {
			groups = append(groups, r.group)
		}
	}
	return slices.DeleteFunc(groups, func(group string) bool { return now.lastWrite(group) <= before.Anchor.Committed.SeqNo })
}

// readWrites reads the writes to the ambiguous groups from the change feed, unless a keeper has them from readVotes.
// It also serves the others, if that has not. Most polls have no such writes, so the node rarely reads its ledger.
func (s *service) readWrites(ctx context.Context, cl *client.Client, before *baseline, now *observation, others ...*changes.Reader) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	if s.Keeper != nil {
		changes.Read(ctx, cl, before.Anchor.Committed, others...)
		return
	}
	groupOf := map[string]string{}
	writes := &changes.Reader{Tables: []string{tables.Foundings}, Visit: func(seqno synod.SeqNo, change client.Change) error {
		return s.noteTransaction(now, groupOf, seqno, change.Writes)
	}}
	for _, group := range s.ambiguousGroups(before, now) {
		writes.Last = max(writes.Last, now.lastWrite(group))
		for table := range now.watch.Written[group] {
			groupOf[table] = group
			writes.Tables = append(writes.Tables, table)
		}
	}
	changes.Read(ctx, cl, before.Anchor.Committed, append(others, writes)...)
	now.feedErr = writes.Err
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

func (s *service) noteWrite(now *observation, group string, seqno synod.SeqNo, w client.ChangedValue) error {
	now.writes.Note(group, seqno)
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
func (s *service) compare(r *record, before *baseline, now *observation) {
	changed := now.changedGroups(before)
	for _, rule := range rules {
		last := now.lastWrite(rule.group)
		if now.votes.Cover(rule.group, last) {
			continue
		}
		cause := fmt.Sprintf("%s %d", rule.group, last)
		// One write that leaves the digest has changed nothing. A recovery makes such a write.
		if writes := now.writes[rule.group]; changed[rule.group] {
			r.raise(rule.kind, cause, "%s has changed, most recently in transaction %d%s. %s%s", rule.name, last, now.dispute(rule.group), askMembers, now.proposals[last])
		} else if len(writes) > 1 {
			r.raise(rule.kind, cause, "%s may have been changed in transaction %d, and changed back by transaction %d. %s", rule.name, writes[0], last, askMembers)
		}
	}
	r.compareSeats(before, now)
	for _, a := range now.weakened.Alerts {
		if s.Keeper == nil { // a keeper follows these, and tells its member
			r.raise(a.Kind, a.Cause, "%s. %s", a.Text, askMembers)
		}
	}
	// A keeper has judged all code that the join policy lists. Only a script can admit more.
	judged := now.JoinPolicy != nil && now.JoinPolicy.NodeJoinPolicy == ""
	for _, code := range sorted(slices.Concat(now.Code, now.joined)) {
		if !judged && !slices.Contains(before.Code, code) {
			r.raise(kindCode, code, "the service has admitted a node that runs different code (%s). %s", code, askMembers)
		}
	}
	if now.feedErr == nil {
		return
	}
	for _, group := range s.ambiguousGroups(before, now) {
		kind := kindCode
		last := now.lastWrite(group)
		if i := slices.IndexFunc(rules, func(r rule) bool { return r.group == group }); i >= 0 {
			kind = rules[i].kind
		}
		r.raise(kind, fmt.Sprintf("%s %d", group, last), "transaction %d wrote to the tables of the %s, and the node does not show whether they were changed and changed back since %s: %s. %s",
			last, strings.ReplaceAll(group, "_", " "), before.Anchor.Committed, now.feedErr, askMembers)
	}
}

// dispute returns a part of an alert's text: why a keeper does not follow a change, or "".
func (now *observation) dispute(group string) string {
	if now.votes == nil || now.votes.Disputed[group] == "" {
		return ""
	}
	return ", and " + now.votes.Disputed[group]
}
