package changes

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/words"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/member/propdiff"
	"synod/internal/member/replacement"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/store/wholefile"
	"synod/receipt"
)

// failuresMax is the number of calls that repeat the reading of the same votes. No node may have that ledger any more.
const failuresMax = 3

// beginTimeout bounds the requests for which a ballot waits.
const beginTimeout = 5 * time.Second

// visit is what a person's last call of SinceLastVisit has seen.
type visit struct {
	Anchor *founding.Anchor    `json:"anchor"`
	Root   *receipt.SignedRoot `json:"root"`
	Votes  Mark                `json:"votes"`
	// Failures counts the later calls that could not read the votes since then.
	Failures int               `json:"failures,omitempty"`
	Searched majority.Searches `json:"searched,omitempty"` // by these calls
	// Unshown is what Refresh has found since. It also keeps the unexplained changes until the member accepts them.
	Unshown News `json:"unshown,omitzero"`
}

// News is what has happened since a member's last visit, in sentences.
type News struct {
	Passed      []string `json:"passed,omitempty"`      // the proposals that a majority has passed
	Unexplained []string `json:"unexplained,omitempty"` // the changes that no signed vote explains
}

// Describe says in one line what was decided.
func Describe(d majority.Decision) string {
	var described propdiff.Described
	if propdiff.HasOwnAction(d.Text) { // a constitution is large, and most proposals need none of it
		described = propdiff.DescribedInRow(d.Constitution)
	}
	var names map[string]string
	if slices.ContainsFunc(d.Actions, func(a majority.Action) bool { return a.Name == "remove_member" }) {
		names = d.Names // nobody can look the ID up any more
	}
	title := described.Title(d.Text, names)
	// The old member is gone, so the name is only the proposal's word.
	r := replacement.Claimed(d.Text)
	if r != nil {
		title = fmt.Sprintf("Replace the key %.12q with one for %.60q", string(r.Old), cmp.Or(r.Name, words.ShortID(string(r.New.ID()))))
	}
	return fmt.Sprintf("%d of %d members have passed proposal %s: %s", d.Yes, d.Voters, words.ShortID(d.Proposal), title)
}

// SinceLastVisit verifies the votes since its last call. If they explain all changes, it moves the member's anchor on,
// so that a recovery raises no doubt about them. It does nothing for a user without an anchor. As for a keeper,
// the yes of own is enough; it may be nil.
func SinceLastVisit(ctx context.Context, member state.Dir, cl *client.Client, own *x509.Certificate) (News, error) {
	return pay(ctx, member, cl, own, true)
}

// Refresh ends a member's own act; see state.Dir.Refresh. On hardware, only signed ballots move the baseline to
// other rules, so it also verifies these. If it cannot, a recovery asks the member, unless a later call can.
func Refresh(ctx context.Context, member state.Dir, cl *client.Client) error {
	err := member.Refresh(ctx, cl)
	if err != nil {
		return err
	}
	key, _ := client.ServiceIDOf(cl.ServiceCertificate()) // that call has reported each of these errors
	anchor, _ := member.Anchor(key)
	b, _ := member.Baseline(key)
	if anchor == nil || anchor.IsOfApproval() || !b.IsKnown() {
		return nil
	}
	last := readVisit(member, key)
	if last.Anchor == nil || b.Lags(anchor.Tables) {
		ctx, cancel := context.WithTimeout(ctx, beginTimeout)
		defer cancel()
		_, _ = pay(ctx, member, cl, nil, false) //nolint:errcheck // see above
	}
	return nil
}

// pay makes a visit. Unless the caller shows the news, they stay for the next one that does.
func pay(ctx context.Context, member state.Dir, cl *client.Client, own *x509.Certificate, isShown bool) (News, error) {
	key, err := client.ServiceIDOf(cl.ServiceCertificate())
	if err != nil {
		return News{}, err
	}
	known, err := member.Anchor(key)
	if err != nil || known == nil {
		return News{}, err
	}
	saved, earlier, err := findVisit(ctx, member, cl, key)
	if err != nil {
		return News{}, err
	}
	last, w, err := resume(ctx, cl, saved)
	if err != nil {
		return News{}, err
	}
	if last.Anchor != nil && w.Root.TxID.SeqNo <= last.Root.TxID.SeqNo {
		return last.tell(ctx, member, key, saved.Unshown, isShown), nil
	}
	next, result := last.follow(ctx, Follower{Client: cl, Dir: member.VisitCache(key), Member: own, Hardware: known.Hardware}, key, earlier, w)
	if result.Unread != nil && !isShown {
		return News{}, result.Unread // its short time must not use up the attempts
	}
	news, follows := last.judge(result, known, w)
	switch {
	case earlier != nil && len(news.Passed) > 0:
		err = member.DropPassed(ctx, w, earlier, result.passed())
	case earlier == nil && follows && known.Statement == w.Anchor.Statement: // among virtual nodes, only the node says which keys are earlier ones
		err = member.SaveAnchor(ctx, &w.Anchor, nil)
	}
	unmoved := member.UpdateBaseline(ctx, key, func(b *recovery.Baseline) { last.moveBaseline(b, result, w) })
	unnoted := result.note(ctx, member, cl, &w.Anchor)
	news = News{slices.Concat(saved.Unshown.Passed, news.Passed), slices.Concat(saved.Unshown.Unexplained, news.Unexplained)}
	return next.tell(ctx, member, key, news, isShown), cmp.Or(err, unmoved, unnoted, result.Unread)
}

// unshownMax is the number of decisions, and of unexplained changes, that wait for a call of SinceLastVisit.
const unshownMax = 100

func newest(sentences []string) []string { return sentences[max(0, len(sentences)-unshownMax):] }

// tell saves a visit, and returns the news. A script may be the only reader of this call, so the unexplained changes stay.
func (last visit) tell(ctx context.Context, member state.Dir, key string, news News, isShown bool) News {
	last.Unshown = News{Unexplained: newest(news.Unexplained)}
	if !isShown {
		last.Unshown.Passed = newest(news.Passed)
	}
	last.save(ctx, member, key)
	return news
}

// Accept ends the repetition of some of News.Unexplained.
func Accept(ctx context.Context, member state.Dir, cl *client.Client, unexplained []string) error {
	key, err := client.ServiceIDOf(cl.ServiceCertificate())
	if err != nil {
		return err
	}
	var last visit
	err = json.Unmarshal(member.LastVisit(key), &last)
	if err != nil {
		return fmt.Errorf("read your last visit: %w", err)
	}
	last.Unshown.Unexplained = slices.DeleteFunc(last.Unshown.Unexplained, func(change string) bool { return slices.Contains(unexplained, change) })
	text, _ := json.Marshal(last) // it has only texts, numbers and bytes
	return member.SaveVisit(ctx, key, text)
}

// moveBaseline takes the rules to which ballots lead, if these were counted by the baseline's own members and constitution.
func (last visit) moveBaseline(b *recovery.Baseline, result Result, w *founding.Watch) {
	if last.Anchor == nil || result.Unread != nil || result.Findings == nil {
		return
	}
	b.AddBans(result.HiddenBans())
	was, is := last.Anchor.Tables, w.Anchor.Tables
	follows := func(group string) bool {
		written := state.LastWrite(w, group)
		isUnwritten := was.Of(group) == is.Of(group) && result.Writes[group] == nil
		return b.Rules.Of(group) == was.Of(group) && (isUnwritten || result.Cover(group, written))
	}
	if !follows(founding.GroupMembers) || !follows(founding.GroupConstitution) {
		return
	}
	if follows(founding.GroupJoinPolicy) && len(result.Recoveries) == 0 && result.JoinPolicy != nil {
		b.Accept(is, result.JoinPolicy)
		return
	}
	is.JoinPolicy = b.Rules.JoinPolicy
	b.Accept(is, b.Allowed)
}

// follow verifies the votes up to w, and returns the visit to save. last is the zero value for the first visit.
func (last visit) follow(ctx context.Context, f Follower, key string, earlier []string, w *founding.Watch) (visit, Result) {
	f.Keys, f.Searched, f.AllDecisions = append([]string{key}, earlier...), majority.Searches{}, true
	maps.Copy(f.Searched, last.Searched)
	result := f.Follow(ctx, last.Anchor, last.Votes, w)
	if result.Unread != nil && last.Failures < failuresMax {
		last.Failures++
		last.Searched = f.Searched
		return last, result
	}
	return visit{Anchor: &w.Anchor, Root: w.Root, Votes: result.Mark}, result
}

// BeginVisits takes the rows if the state has a vote for a proposal on hardware, but no visit. Call it before the ballot is
// sent. A recovery deletes decided proposals, and only ballots that are verified from earlier rows then settle the vote.
// After a failure, the vote just stays undecided.
func BeginVisits(ctx context.Context, member state.Dir, cl *client.Client, proposal string) {
	key, err := client.ServiceIDOf(cl.ServiceCertificate())
	if err != nil {
		return
	}
	seen, err := member.Seen(key)
	isCast := func(v recovery.Vote) bool { return strings.EqualFold(v.Proposal, proposal) }
	if err != nil || !slices.ContainsFunc(seen.Votes, isCast) || seen.At.IsZero() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, beginTimeout)
	defer cancel()
	last, earlier, err := findVisit(ctx, member, cl, key)
	if err != nil || last.Anchor != nil {
		return
	}
	w, err := state.WatchFrom(ctx, cl, synod.TxID{})
	if err != nil || !w.Anchor.Hardware {
		return
	}
	w, err = state.WatchWithRows(ctx, cl, w.Root.TxID)
	if err != nil {
		return
	}
	first, _ := last.follow(ctx, Follower{Client: cl, Hardware: true}, key, earlier, w)
	first.Unshown = last.Unshown
	first.save(ctx, member, key)
}

// save reports no error. Like all of the trusted state, a visit is optional for a command that only reads.
func (last visit) save(ctx context.Context, member state.Dir, key string) {
	dir := member.VisitCache(key)
	text, _ := json.Marshal(last) // it has only texts, numbers and bytes
	_ = wholefile.MkdirAll(dir, 0o700)
	_ = last.Votes.Save(dir, func() error { //nolint:errcheck // see above
		return member.SaveVisit(context.WithoutCancel(ctx), key, text) // what was searched counts also if the time is up
	})
}

func (r Result) passed() []string {
	var ids []string
	for _, d := range r.Decisions {
		ids = append(ids, d.Proposal)
	}
	return ids
}

// note remembers what the decisions up to an anchor remove or add again.
func (r Result) note(ctx context.Context, member state.Dir, cl *client.Client, a *founding.Anchor) error {
	if r.Findings == nil {
		return nil
	}
	var earlier, later [][]byte
	for _, d := range r.Decisions {
		if d.SeqNo < a.Since {
			earlier = append(earlier, d.Text)
		} else {
			later = append(later, d.Text)
		}
	}
	return cmp.Or(member.NoteEarlier(ctx, cl, a.Committed, earlier), member.NoteDecided(ctx, cl, a.Committed, later...))
}

// readVisit returns only the unshown news unless a key has a visit with rows.
func readVisit(member state.Dir, key string) visit {
	var last visit
	err := json.Unmarshal(member.LastVisit(key), &last)
	if err != nil || last.Anchor == nil || last.Root == nil || !last.Votes.HasRows {
		return visit{Unshown: last.Unshown}
	}
	return last
}

// findVisit returns the last visit. If that was before a recovery, it also returns the service's earlier keys.
func findVisit(ctx context.Context, member state.Dir, cl *client.Client, key string) (visit, []string, error) {
	last := readVisit(member, key)
	if last.Anchor != nil && last.Anchor.ServiceKey == key {
		return last, nil, nil
	}
	earlier, err := earlierKeys(ctx, member, cl, key)
	if err != nil || last.Anchor != nil {
		return last, earlier, err
	}
	for _, old := range earlier {
		before := readVisit(member, old)
		if before.Anchor != nil {
			before.Votes = before.Votes.takenFrom(member.VisitCache(old))
			return before, earlier, nil
		}
	}
	return last, nil, nil
}

// earlierKeys returns them newest first. On hardware, the node must not choose them: ballots of a copy would count.
func earlierKeys(ctx context.Context, member state.Dir, cl *client.Client, key string) ([]string, error) {
	b, err := member.Baseline(key)
	if err != nil {
		return nil, err
	}
	if !b.IsKnown() {
		return state.EarlierKeys(ctx, cl)
	}
	slices.Reverse(b.Keys)
	return b.Keys, nil
}

// resume returns the present state, and the last visit if that is of the same history.
func resume(ctx context.Context, cl *client.Client, last visit) (visit, *founding.Watch, error) {
	if last.Anchor != nil {
		w, err := state.WatchFrom(ctx, cl, synod.TxID{})
		if err != nil {
			return last, nil, err
		}
		fork, err := state.CheckConsistency(ctx, cl, last.Root, w.Root)
		if fork == nil && err == nil {
			return last, w, nil
		}
	}
	w, err := state.WatchWithRows(ctx, cl, synod.TxID{})
	return visit{}, w, err
}

// judge reports whether all rules are those of the member's anchor, or follow from them by votes.
func (last visit) judge(result Result, known *founding.Anchor, w *founding.Watch) (news News, follows bool) {
	if last.Anchor == nil || result.Unread != nil {
		return news, false
	}
	if result.Findings != nil {
		for _, d := range result.Decisions {
			news.Passed = append(news.Passed, Describe(d))
		}
	}
	accepted, was, is := known.Tables.OfRules(), last.Anchor.Tables.OfRules(), w.Anchor.Tables.OfRules()
	isLater := known.Committed.SeqNo >= last.Anchor.Committed.SeqNo
	follows = true
	for _, group := range slices.Sorted(maps.Keys(is)) {
		covered := result.Cover(group, state.LastWrite(w, group)) && (group != founding.GroupJoinPolicy || len(result.Recoveries) == 0)
		follows = follows && (accepted[group] == is[group] || (covered && len(result.Recoveries) == 0 && (isLater || accepted[group] == was[group])))
		if !covered && was[group] != is[group] { // also if the anchor has it: a command with a member's key saves any
			news.Unexplained = append(news.Unexplained, fmt.Sprintf("no signed vote of a majority explains the change of the %s between the transactions %s and %s",
				strings.ReplaceAll(group, "_", " "), last.Anchor.Committed, w.Anchor.Committed))
		}
	}
	return news, follows
}
