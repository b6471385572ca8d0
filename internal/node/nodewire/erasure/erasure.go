package erasure

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/internal/base/words"
	"synod/internal/node/nodewire"
)

// LedgerNote follows a report on the ready-made ledger, which keeps these in its state.
const LedgerNote = "Names of collections, tags and digests of sources stay."

// Subject names what goes, at the beginning of a sentence.
type Subject struct {
	All   string
	dated string // a transaction follows
}

// The subjects. The ready-made ledger deletes no rows: its entries are the transactions that go.
var (
	Rows    = Subject{All: "Deleted rows", dated: "Rows deleted"}
	Entries = Subject{All: "Old entries", dated: "Entries written"}
)

// SubjectOf returns the subject for the ready-made ledger, or for another application.
func SubjectOf(isLedger bool) Subject {
	if isLedger {
		return Entries
	}
	return Rows
}

// Before names the part up to a transaction, with the time of its signature unless that is 0. The time alone would claim
// too much: the same signature can cover later transactions, which stay.
func (s Subject) Before(seqno synod.SeqNo, seconds int64) string {
	part := fmt.Sprintf("%s up to transaction %d", s.dated, seqno)
	if seconds == 0 {
		return part
	}
	return part + " (signed at " + words.Instant(time.Unix(seconds, 0)) + ")"
}

// loggedID matches a node's ID as its log has it.
var loggedID = regexp.MustCompile(`n\[[0-9a-f]{64}\]`)

// withShortIDs names the nodes in a node's text as the other lines of a status do.
func withShortIDs(text string) string {
	return loggedID.ReplaceAllStringFunc(text, func(id string) string { return words.ShortID(strings.TrimPrefix(id, "n[")) })
}

// Node is one node's answer.
type Node struct {
	Name      string              // as people read it, such as "node 2"
	Responded bool                // without a response, the node may have anything
	Retention *nodewire.Retention // nil if the node knows of no vote
}

// Report is the answer for all nodes. Its times are seconds since 1970, or 0 if they are not known.
type Report struct {
	PeriodSeconds int64       `json:"period_seconds,omitempty"`
	UpTo          synod.SeqNo `json:"up_to,omitempty"`
	Horizon       synod.SeqNo `json:"horizon"`
	HorizonTime   int64       `json:"horizon_time,omitempty"`
	// Erased is the transaction up to which no node has a deleted row. It is 0 while a node does not respond.
	Erased     synod.SeqNo `json:"erased"`
	ErasedTime int64       `json:"erased_time,omitempty"`
	// Unknown has the nodes that have not responded.
	Unknown []string `json:"unknown_nodes,omitempty"`
	// Delays has the nodes that have not erased up to the horizon, or that say why they wait.
	Delays []Delay `json:"delays,omitempty"`
}

// Delay is what holds one node back.
type Delay struct {
	Node    string   `json:"node"`
	Behind  bool     `json:"behind"`           // it has not erased up to the horizon
	Copies  []string `json:"copies,omitempty"` // files that the node may not remove
	Waiting string   `json:"waiting,omitempty"`
}

// Of returns nil if no node knows of a vote for retention.
func Of(nodes []Node) *Report {
	newest := newestOf(nodes)
	if newest == nil {
		return nil
	}
	r := &Report{PeriodSeconds: newest.PeriodSeconds, UpTo: newest.UpTo, Horizon: newest.Horizon, HorizonTime: newest.HorizonTime}
	r.Erased = newest.Erased
	r.ErasedTime = newest.ErasedTime
	for _, n := range nodes {
		own := nodewire.Retention{} // a node that is silent, or far behind, has erased nothing
		if n.Responded && n.Retention != nil {
			own = *n.Retention
		}
		if own.Erased < r.Erased {
			r.Erased = own.Erased
			r.ErasedTime = own.ErasedTime
		}
		behind := own.Erased < r.Horizon
		switch {
		case !n.Responded:
			r.Unknown = append(r.Unknown, n.Name)
		case behind || own.Waiting != "":
			r.Delays = append(r.Delays, Delay{Node: n.Name, Behind: behind, Copies: own.Copies, Waiting: own.Waiting})
		}
	}
	slices.Sort(r.Unknown)
	slices.SortFunc(r.Delays, func(a, b Delay) int { return strings.Compare(a.Node, b.Node) })
	return r
}

// newestOf returns the first answer with the highest horizon, or nil.
func newestOf(nodes []Node) (newest *nodewire.Retention) {
	for _, n := range nodes {
		if n.Responded && n.Retention != nil && (newest == nil || n.Retention.Horizon > newest.Horizon) {
			newest = n.Retention
		}
	}
	return newest
}

// Describe returns whole sentences. They contain texts of nodes, so escape them for a terminal.
func (r *Report) Describe(what Subject) string {
	return strings.Join(slices.Concat([]string{r.outcome(what)}, r.Obstacles(what), []string{r.Policy()}), " ")
}

func (r *Report) outcome(what Subject) string {
	switch {
	case r.Erased > 0:
		return what.Before(r.Erased, r.ErasedTime) + " are on no node."
	case r.Horizon > 0:
		return what.All + " are not yet known to be gone."
	}
	return "Nothing is erased yet."
}

// Obstacles has a sentence for each thing that keeps deleted rows on a node.
func (r *Report) Obstacles(what Subject) (sentences []string) {
	if len(r.Unknown) > 0 && r.Horizon > 0 {
		sentences = append(sentences, "They may still be on "+strings.Join(r.Unknown, ", ")+", which could not be asked.")
	}
	for _, d := range r.Delays {
		if d.Behind {
			where := d.Node
			if len(d.Copies) > 0 {
				where += fmt.Sprintf(", in files that it may not remove: %.1000s", strings.Join(d.Copies, ", "))
			}
			sentences = append(sentences, what.Before(r.Horizon, r.HorizonTime)+" are still on "+where+".")
		}
		if d.Waiting != "" {
			sentences = append(sentences, fmt.Sprintf("Retention waits on %s: %.300s.", d.Node, strings.TrimSuffix(withShortIDs(d.Waiting), ".")))
		}
	}
	return sentences
}

// Policy says in a sentence what members have voted for.
func (r *Report) Policy() string {
	switch {
	case r.PeriodSeconds > 0:
		return "Transactions go after " + words.Period(r.PeriodSeconds) + "."
	case r.UpTo > r.Horizon:
		return fmt.Sprintf("Members have voted to let transactions up to %d go.", r.UpTo)
	}
	return "No more will go without a vote."
}
