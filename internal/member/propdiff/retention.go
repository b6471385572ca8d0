package propdiff

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/words"
	"synod/internal/member/signedtime"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// RetentionAction lets nodes delete old transactions.
const RetentionAction = "set_retention"

// What voters read about every retention that deletes something.
const (
	retentionKeeps = "The present state stays, and so do all votes, proposals, users' data and signatures. Receipts that people have saved still verify, " +
		"but nobody can get a new one for a deleted transaction."
	retentionLasts = "This cannot be undone: a later vote can only stop further deletions."
	retentionBinds = "CCF's tools cannot read pruned files."
)

const periodBegins = "But nodes count only the time during which a period has been in force, so older transactions can stay for up to a whole period from now."

// FromNode is FromService with what only /node shows: the retention in force, and the times of transactions.
func FromNode(ctx context.Context, cl *client.Client) (*State, error) {
	s, err := FromService(ctx, cl.Governance)
	if err != nil {
		return nil, err
	}
	s.node = cl
	policy := retentionAt(ctx, cl) // without it, the table is empty like others of a partial copy
	if policy == (tables.RetentionPolicy{}) {
		return s, nil
	}
	row, _ := json.Marshal(policy) // it has only numbers
	return s, s.Add([]kv.MapWrites{{Name: tables.Retention, Writes: []kv.Write{{Key: tables.UnitKey(), Value: row}}}})
}

// retentionAt returns the retention in force. It is zero if cl is nil, or if the node does not tell.
func retentionAt(ctx context.Context, cl *client.Client) tables.RetentionPolicy {
	var state nodewire.NodeState
	if cl != nil {
		_, _ = cl.Get(ctx, "/node/state", &state)
	}
	if state.Retention == nil {
		return tables.RetentionPolicy{}
	}
	return tables.RetentionPolicy{PeriodSeconds: state.Retention.PeriodSeconds, UpTo: state.Retention.UpTo}
}

// RetentionWarnings says in sentences what a proposal lets nodes delete, and what follows from that.
// It asks the service only about a proposal that deletes something.
func RetentionWarnings(ctx context.Context, cl *client.Client, body []byte) []string {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	var last tables.RetentionPolicy
	for _, a := range actions {
		if a.Name == RetentionAction {
			last = policyIn(a) // each replaces the one before
		}
	}
	if last == (tables.RetentionPolicy{}) {
		return nil
	}
	return retentionWarnings(ctx, cl, retentionAt(ctx, cl), last)
}

// policyIn leaves out the values that the shipped action refuses, or takes as not given.
func policyIn(a tables.ProposedAction) tables.RetentionPolicy {
	args := argumentsOf(a)
	number := func(name string) float64 {
		value, _ := args[name].(float64)
		if value < 1 || value >= 1<<53 {
			return 0
		}
		return value
	}
	return tables.RetentionPolicy{PeriodSeconds: int64(number("period_seconds")), UpTo: synod.SeqNo(number("up_to"))}
}

// writtenRetention returns the row that tx has written. It also finds that of a service's own action.
func writtenRetention(tx *kv.Tx) (policy tables.RetentionPolicy) {
	ws := tx.WriteSet()
	if ws != nil && slices.ContainsFunc(ws.Maps, func(m kv.MapWrites) bool { return m.Name == tables.Retention }) {
		policy = retentionIn(tx)
	}
	return policy
}

func retentionIn(tx *kv.Tx) tables.RetentionPolicy {
	policy, _, _ := tables.GetJSON[tables.RetentionPolicy](tx, tables.Retention, tables.UnitKey()) // nodes delete nothing for an unreadable row
	return policy
}

// retentionWarnings names no date of a transaction if cl is nil.
func retentionWarnings(ctx context.Context, cl *client.Client, present, policy tables.RetentionPolicy) (sentences []string) {
	if policy.PeriodSeconds > 0 {
		edge := time.Unix(time.Now().Unix()-policy.PeriodSeconds, 0)
		sentences = append(sentences, fmt.Sprintf("Nodes delete all transactions of applications that are older than %s. Today, that means those before %s. %s",
			words.Period(policy.PeriodSeconds), words.Instant(edge), periodBegins))
	}
	if policy.UpTo > 0 {
		sentences = append(sentences, fmt.Sprintf("Nodes delete all transactions of applications up to %d. %s", policy.UpTo, dateOf(ctx, cl, policy.UpTo)))
	}
	if sentences == nil {
		return nil
	}
	if present.PeriodSeconds > 0 && present.PeriodSeconds != policy.PeriodSeconds {
		sentences = append(sentences, periodEnds(present.PeriodSeconds, policy.PeriodSeconds))
	}
	return append(sentences, retentionKeeps, retentionLasts, retentionBinds)
}

// periodEnds says what becomes of the period in force. A vote replaces the whole retention, which is easy to miss in one for a cut.
func periodEnds(present, proposed int64) string {
	then := "later transactions then stay until another vote"
	switch {
	case proposed > present:
		then = "a longer one replaces it"
	case proposed > 0:
		then = "a shorter one replaces it"
	}
	return fmt.Sprintf("This ends the present period of %s: %s. To keep it, the proposal must have that period (--arg period_seconds=%d).",
		words.Period(present), then, present)
}

// dateOf says in a sentence when a transaction was signed, or why that is not known.
func dateOf(ctx context.Context, cl *client.Client, seqno synod.SeqNo) string {
	if cl == nil {
		return "Only a running service shows its date."
	}
	ledger, err := signedtime.Open(ctx, cl)
	if err == nil && seqno > ledger.Last() {
		return fmt.Sprintf("The ledger ends at %d, so ALL that is written until the proposal passes can go.", ledger.Last())
	}
	var signed signedtime.Signature
	if err == nil {
		signed, err = ledger.Covering(ctx, seqno)
	}
	if err != nil {
		return "Its date is not known: " + Visible(fmt.Sprintf("%.200s", err))
	}
	return "It was signed at " + words.Instant(signed.Time) + "."
}

// retentionTitle is what {retention} stands for in a title.
func retentionTitle(policy tables.RetentionPolicy) string {
	const deletes = "delete for good the transactions "
	switch {
	case policy.PeriodSeconds > 0 && policy.UpTo > 0:
		return fmt.Sprintf(deletes+"up to %d, and those older than %s", policy.UpTo, words.Period(policy.PeriodSeconds))
	case policy.PeriodSeconds > 0:
		return deletes + "older than " + words.Period(policy.PeriodSeconds)
	case policy.UpTo > 0:
		return fmt.Sprintf(deletes+"up to %d", policy.UpTo)
	}
	return "delete no more transactions"
}
