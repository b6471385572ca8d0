package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/words"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// patience bounds a request that an honest node cannot always serve: it may lack a majority, or a ledger file.
const patience = 2 * time.Second

// withPartOfTime limits a wait after which a command goes on, so it leaves at least half of the command's time.
func withPartOfTime(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if ok {
		limit = min(limit, time.Until(deadline)/2)
	}
	return context.WithTimeout(ctx, limit)
}

// ErrUnchecked says that a node has not answered what the check needs. A host can cause that.
var ErrUnchecked = errors.New("the service was not compared with what you have seen of it")

// ErrNoHistory is an ErrUnchecked for a node that refuses to show the history. That can be honest: the node may be of
// an early release, or its interface may lack /node. But its host chooses both.
var ErrNoHistory = errors.New("the node does not show its history")

// ConflictError says that a service contradicts the state.
type ConflictError struct {
	Reason string
	Lost   uint64 // the number that accepts it
	// OfMember says that a member on this machine has a record of the service, and so can accept the loss.
	OfMember bool
	Files    []string // that contradict the service
	// hasBans says that these files also have bans for which the user has voted, so it must not remove them.
	hasBans bool
	// Unanswered says that the node has not answered the check, so it may not even have the key that the user has named.
	Unanswered bool
}

func (e *ConflictError) Error() string { return e.Reason }

// Advice names the way back.
func (e *ConflictError) Advice() string {
	if e.OfMember || e.hasBans {
		return fmt.Sprintf("ask the other members. Only if they have agreed to go on with this history, run synod trust sign --as MEMBER --accept-loss %d", e.Lost)
	}
	return fmt.Sprintf("ask the members. Only if they have agreed to go on with this history, remove the files %q", e.Files)
}

// Visit is the comparison of one node with the state.
type Visit struct {
	dir    Dir
	client *client.Client
	own    *known

	// path has the keys by which the trust file has led to this one. others has these, and their other successors.
	path     []string
	others   []*known
	messages [][]byte // what members have signed

	watch     *founding.Watch     // nil if the node has nothing committed to show
	statement *founding.Statement // nil if the service has none
	behind    bool                // the node has not caught up with the state
	proofless bool                // the node has given no proof in time
	conflict  *ConflictError
}

// Check compares a node with the state. policy is what has accepted the client's key, or nil for a pin.
//
// The history begins at the key that the user has named, so a copy with its own pin or trust file has its own
// state. The error is a *ConflictError, wraps ErrUnchecked, or is about a damaged file.
func (d Dir) Check(ctx context.Context, cl *client.Client, policy *evidence.Policy) (*Visit, error) {
	v, err := d.visit(ctx, cl, policy)
	if v.conflict != nil {
		v.conflict.Unanswered = errors.Is(err, ErrUnchecked)
		return nil, v.conflict
	}
	if err != nil {
		return nil, err
	}
	return v, nil
}

// HasRecord reports whether a member on this machine has a record of the service that a client or a policy names.
func (d Dir) HasRecord(cl *client.Client, policy *evidence.Policy) bool {
	return d.has(cl, policy, hasRecord)
}

// HasSeen reports whether there is any transaction with which that service would be compared.
func (d Dir) HasSeen(cl *client.Client, policy *evidence.Policy) bool {
	return d.has(cl, policy, func(k *known) bool { return len(k.marks) > 0 })
}

func (d Dir) has(cl *client.Client, policy *evidence.Policy, matches func(*known) bool) bool {
	key, err := keyOf(cl.ServiceCertificate())
	if err != nil {
		return false
	}
	all, _ := d.readWithSuccessors([]string{key, keyOfTrustFile(policy)}, "") // Check reports a damaged file
	return slices.ContainsFunc(all, matches)
}

func hasRecord(k *known) bool { return len(k.records) > 0 }

func hasAnchor(m mark) bool { return m.anchor != nil }

func keyOfTrustFile(policy *evidence.Policy) string {
	if policy == nil || policy.Consortium == nil {
		return ""
	}
	return policy.Service[0].Value
}

// visit reads the files before it asks for the node's history, so that no other command's progress looks like a loss.
// Its result is never nil.
func (d Dir) visit(ctx context.Context, cl *client.Client, policy *evidence.Policy) (*Visit, error) {
	v := &Visit{dir: d, client: cl}
	key, err := keyOf(cl.ServiceCertificate())
	if err != nil || d == "" {
		return v, err
	}
	v.own, err = d.read(key)
	if err != nil {
		return v, err
	}
	err = v.readPath(ctx, policy)
	if err != nil {
		return v, fmt.Errorf("%w: %w", ErrUnchecked, err)
	}
	v.others, err = d.readWithSuccessors(v.path, key)
	if err != nil {
		return v, err
	}
	err = v.checkHistory(ctx)
	// These two need no history, so a host cannot skip them by withholding it.
	v.checkKey()
	v.checkSigners(policy)
	if err != nil {
		return v, fmt.Errorf("%w: %w", ErrUnchecked, err)
	}
	return v, nil
}

// readPath takes the earlier keys from the members' signatures. A node's word could name another service.
func (v *Visit) readPath(ctx context.Context, policy *evidence.Policy) error {
	first := keyOfTrustFile(policy)
	if first == "" || first == v.own.Key {
		return nil
	}
	resp, err := v.client.Get(ctx, succession.Path, nil)
	if err != nil {
		return err
	}
	v.messages, err = succession.ParseList(resp.Body)
	if err != nil {
		return err
	}
	v.path = []string{first} // all that is known while members are still signing
	key, err := follow(policy.Consortium, v.messages, v.own.Key)
	if err == nil {
		v.path = key.Replaces
	}
	return nil
}

func follow(from *succession.Consortium, messages [][]byte, key string) (*succession.Key, error) {
	chain, err := from.Follow(messages)
	if err != nil {
		return nil, err
	}
	return chain.Key(key)
}

// object keeps the first reason and the largest loss, because one number accepts them all.
func (v *Visit) object(m mark, lost uint64, reason string) {
	if v.conflict == nil {
		v.conflict = &ConflictError{Reason: reason, OfMember: hasRecord(v.own) || slices.ContainsFunc(v.others, hasRecord)}
	}
	v.conflict.Lost = max(v.conflict.Lost, lost)
	files := []string{m.file}
	if m.file == "" {
		files = v.dir.filesOf(m.key)
		b, _ := v.dir.Baseline(m.key) // it has just been read
		v.conflict.hasBans = v.conflict.hasBans || len(b.Voted) > 0
	}
	v.conflict.Files = slices.Compact(slices.Sorted(slices.Values(slices.Concat(v.conflict.Files, files))))
}

// checkKey needs no node: whoever holds a replaced key can sign any history with it.
func (v *Visit) checkKey() {
	followed := mark{key: v.own.Key, part: partNewest, replacedBy: v.own.ReplacedBy}
	for _, m := range append([]mark{followed}, v.own.marks...) {
		if m.replacedBy != "" && !v.own.hasSettled(m) {
			v.object(m, v.lostOf(m.replacedBy), fmt.Sprintf("the service has the key %s, which you have seen replaced by %s", words.ShortID(v.own.Key), words.ShortID(m.replacedBy)))
		}
	}
}

// lostOf returns how many transactions of a successor a return to this key gives up.
func (v *Visit) lostOf(successor string) uint64 {
	seen, err := v.dir.Seen(successor)
	if err != nil || v.watch == nil {
		return 1
	}
	return v.count(v.present(v.watch.Root), mark{key: successor, tx: seen.Committed})
}

func (v *Visit) present(root *receipt.SignedRoot) *founding.Previous {
	return founding.UpTo(root.TxID, v.watch.Anchor.Statement)
}

// count returns what a ledger loses of a mark that it lacks. It is the number that the review of a recovery names.
func (v *Visit) count(ledger *founding.Previous, m mark) uint64 {
	floor := recovery.Floor{Anchor: cmp.Or(m.anchor, &founding.Anchor{ServiceKey: m.key, Committed: m.tx})}
	for _, k := range v.others {
		floor.Before = append(floor.Before, k.Key)
	}
	known := recovery.Known{Seen: map[string]*recovery.Seen{}}
	for _, key := range append(slices.Clone(floor.Before), m.key) {
		known.Seen[key], _ = v.dir.Seen(key) // without the anchors of a key, all of its history counts
	}
	return known.Lost(ledger, floor, func(key string) bool { return key == v.own.Key || slices.Contains(v.path, key) })
}

// checkSigners counts the succession again from each record that is newer than the trust file. The file
// still counts members who were replaced after it was written.
func (v *Visit) checkSigners(policy *evidence.Policy) {
	if v.own.Accepted != "" || v.wasApprovedEarlier() {
		return
	}
	for _, k := range v.others {
		for _, r := range k.records {
			if lastKey(r) != k.Key || v.recordHasLeft(k) || r.Consortium == nil || r.Consortium.Floor.TxID.SeqNo <= policy.Consortium.Floor.TxID.SeqNo {
				continue
			}
			_, err := follow(r.Consortium, v.messages, v.own.Key)
			if err != nil {
				v.object(mark{file: v.dir.Path("records")}, 1, "the members that you saw last have not signed this recovery: "+err.Error())
			}
		}
	}
}

// wasApprovedEarlier reports whether a release without a memory has approved the recovery that made the key.
func (v *Visit) wasApprovedEarlier() bool {
	own := v.own
	return own.Newest == nil && own.Accepted == "" && (own.noted || (own.Anchor != nil && own.Anchor.IsOfApproval()))
}

// recordHasLeft reports whether a member's record has moved from a key towards the present one. That step
// has compared the histories, and needed consent for a loss.
func (v *Visit) recordHasLeft(k *known) bool {
	return slices.ContainsFunc(k.records, func(r *signing.Record) bool {
		last := lastKey(r)
		return last == v.own.Key || slices.Index(v.path, last) > slices.Index(v.path, k.Key)
	})
}

// demanded returns the marks that the node's history must have.
func (v *Visit) demanded() []mark {
	marks := slices.Clone(v.own.marks)
	for _, k := range v.others {
		if v.recordHasLeft(k) || v.wasApprovedEarlier() {
			continue
		}
		for _, m := range k.marks {
			settledOnPath := func(other *known) bool { return slices.Contains(v.path, other.Key) && other.hasSettled(m) }
			if !slices.ContainsFunc(v.others, settledOnPath) {
				marks = append(marks, m)
			}
		}
	}
	return slices.DeleteFunc(marks, func(m mark) bool { return m.replacedBy != "" || v.own.hasSettled(m) })
}

func (v *Visit) checkHistory(ctx context.Context) error {
	err := v.readHistory(ctx)
	if err != nil || v.watch == nil {
		return err
	}
	for _, m := range v.demanded() {
		lost, err := v.lost(ctx, m)
		if err != nil {
			return err
		}
		if lost > 0 {
			v.object(m, lost, fmt.Sprintf("the service lacks transaction %s, which you saw committed, so votes or entries may be undone", m.tx))
		}
	}
	return nil
}

// readHistory finds nothing on CCF, on early releases, on an interface without /node, and before the opening.
// An anchor in the state says that this service has shown its history before.
func (v *Visit) readHistory(ctx context.Context) error {
	var answer founding.Answer
	resp, err := v.client.Get(ctx, FoundingPath, &answer)
	if resp == nil {
		return err
	}
	if err != nil && slices.ContainsFunc(v.marks(), hasAnchor) {
		return fmt.Errorf("%w: %w", ErrNoHistory, err)
	}
	if answer.Anchor == nil || answer.Anchor.ServiceKey != v.own.Key {
		return nil
	}
	w, err := WatchFrom(ctx, v.client, answer.Anchor.Committed)
	refused, ok := errors.AsType[*synod.Error](err)
	if ok && refused.Code == synod.CodeInvalidNodeState {
		return nil // the opening is not committed yet
	}
	if err != nil {
		return err
	}
	digest := ""
	if answer.Current != nil {
		digest = founding.Digest(answer.Current.Statement)
		v.statement, err = founding.Parse(answer.Current.Statement)
	}
	if digest != w.Anchor.Statement {
		return errors.New("the node does not show the founding statement of its history")
	}
	w.Anchor.Version = founding.AnchorVersion
	v.watch = w
	return err
}

// lost returns how many transactions up to a mark the history lacks.
func (v *Visit) lost(ctx context.Context, m mark) (uint64, error) {
	var previous *founding.Previous
	if v.statement != nil {
		previous = v.statement.Previous
	}
	otherStatement := m.anchor != nil && m.anchor.Statement != v.watch.Anchor.Statement
	earlierView := previous != nil && m.anchor == nil && m.tx.View <= previous.Last.View
	if m.key != v.own.Key || otherStatement || earlierView {
		if previous == nil {
			return v.count(v.present(v.watch.Root), m), nil
		}
		if previous.Lacks(cmp.Or(m.anchor, &founding.Anchor{Committed: m.tx})) != nil {
			return v.count(previous, m), nil //nolint:nilerr // a loss is the result, not a failure
		}
	}
	if m.tx.SeqNo > v.watch.Root.TxID.SeqNo {
		return v.lostByMajority(ctx, m), nil
	}
	if m.isShown() {
		return v.lostOfShown(ctx, m)
	}
	if m.root == nil {
		return 0, nil
	}
	extends, err := v.extends(ctx, m.root)
	if err != nil || extends {
		return 0, err
	}
	return v.present(v.watch.Root).Lost(m.tx), nil
}

// lostOfShown takes the node's word, because there is no root to compare.
func (v *Visit) lostOfShown(ctx context.Context, m mark) (uint64, error) {
	status, err := v.client.Status(ctx, m.tx)
	if err != nil || status == synod.TxCommitted {
		return 0, err
	}
	if status != synod.TxInvalid { // a balancer has chosen a node that lags
		v.behind = true
		return 0, nil
	}
	return v.present(v.watch.Root).Lost(m.tx), nil
}

// lostByMajority tells a follower that lags from a rollback. Only the latter gets a majority to confirm its root.
func (v *Visit) lostByMajority(ctx context.Context, m mark) uint64 {
	if v.behind {
		return 0
	}
	ctx, cancel := withPartOfTime(ctx, patience)
	defer cancel()
	newest, err := NewestRoot(ctx, v.client)
	if err == nil && newest.TxID.SeqNo < m.tx.SeqNo {
		return v.present(newest).Lost(m.tx)
	}
	v.behind = true
	return 0
}

// extends takes a node's word if it gives no proof. One that has joined from a snapshot may never have it.
func (v *Visit) extends(ctx context.Context, root *receipt.SignedRoot) (bool, error) {
	limited, cancel := withPartOfTime(ctx, patience)
	defer cancel()
	if v.proofless {
		cancel() // or each file would cost a wait. Roots of one size are still compared
	}
	fork, err := CheckConsistency(limited, v.client, root, v.watch.Root)
	if fork != nil || errors.Is(err, receipt.ErrBadProof) {
		return false, nil
	}
	if err == nil {
		return true, nil
	}
	v.proofless = limited.Err() != nil
	status, err := v.client.Status(ctx, root.TxID)
	return status == synod.TxCommitted, err
}
